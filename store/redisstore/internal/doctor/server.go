package doctor

import (
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// products lists Redis-compatible servers by the INFO field that identifies them. Their
// redis_version is the version that they emulate.
var products = []struct {
	field, name string
	tested      bool // tested, or built from the same source as a tested server
}{
	{"valkey_version", "Valkey", true},
	{"redict_version", "Redict", true},
	{"rlec_version", "Redis Enterprise", true},
	{"mvcc_depth", "KeyDB", true},
	{"dragonfly_version", "Dragonfly", false},
	{"garnet_version", "Garnet", false},
	{"kvrocks_version", "Kvrocks", false},
	{"upstash_version", "Upstash", false},
}

// checkServer checks the product and its version.
func (s *snapshot) checkServer() []driver.Finding {
	name, version, tested := "Redis", s.info["redis_version"], true
	for _, p := range products {
		if v, ok := s.info[p.field]; ok {
			name, tested = p.name, p.tested
			if p.field != "mvcc_depth" {
				version = v
			}
			break
		}
	}
	if s.service != "" {
		name = string(s.service) + " with " + name
	}
	f := driver.Finding{Check: "server", Severity: driver.Fine, Found: strings.TrimSpace(name + " " + version)}
	// Omit the uptime in a cluster so that healthy nodes have identical findings.
	if up := time.Duration(s.info.Int("uptime_in_seconds")) * time.Second; up > 0 && s.node == "" {
		f.Found += ", up for " + formatUptime(up)
	}
	switch {
	case version == "":
		return notReported("server", "its version")
	case s.info.TooOld():
		f.Severity = driver.Critical
		f.Risk, f.Remedy = "This version lacks commands that locks need.", "Use Redis "+serverinfo.MinVersion+" or newer."
	case !tested:
		f.Severity = driver.Unchecked
		f.Found += ", which is not tested with Holdfast"
		f.Risk = "Scripts, TTLs and persistence may behave differently than in Redis."
		f.Remedy = "Test the behavior that you rely on, or use Redis or Valkey."
	}
	return []driver.Finding{f}
}

// checkProxy reports a proxy, because it explains other findings.
func (s *snapshot) checkProxy() []driver.Finding {
	if !s.proxied || s.viaCluster {
		return nil
	}
	risk := "If it sends a key to another server without moving the data, a second client can acquire a held lock."
	if len(s.shards) > 1 {
		risk += " So can one after a restart or a failover, which clients notice on only one of the servers."
	}
	return []driver.Finding{{
		Check: "proxy", Severity: driver.Unchecked,
		Found:  "the address is that of a proxy with at least " + plural(int64(len(s.shards)), "server") + "; cannot check how it assigns keys to servers",
		Risk:   risk,
		Remedy: "Verify that the proxy does not reassign keys when a server fails or is added.",
	}}
}

// checkMultiMaster detects deployments in which several servers accept writes.
func (s *snapshot) checkMultiMaster() []driver.Finding {
	f := driver.Finding{
		Check: "masters", Severity: driver.Critical,
		Risk:   "Clients of different masters can acquire the same lock. They notice only after replication, if at all.",
		Remedy: "Store locks in a deployment with a single master.",
	}
	switch {
	case s.info["role"] == "active-replica", s.info["active_replica"] == "1", s.config["active-replica"] == "yes":
		f.Found = "this server is an active replica: other servers accept writes at the same time"
		f.Settings = []driver.Setting{{Where: "keydb.conf", Line: "active-replica no"}}
	case s.info["multi_master"] == "1", s.config["multi-master"] == "yes":
		f.Found = "this server has several masters, which all accept writes"
		f.Settings = []driver.Setting{{Where: "keydb.conf", Line: "multi-master no"}}
	case s.crdtErr == nil, s.info["xredis_crdt_version"] != "":
		f.Found = "this is an active-active database: every region accepts writes"
	case redis.HasErrorPrefix(s.crdtErr, "NOPERM") && s.info["rlec_version"] != "":
		f.Severity = driver.Unchecked
		f.Found = "cannot check whether this is an active-active database: user " + s.user + " may not use CRDT.CONFIG"
		f.Remedy = "Verify in the service's console that the database is not active-active."
	default:
		return nil
	}
	return []driver.Finding{f}
}
