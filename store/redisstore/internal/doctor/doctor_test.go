package doctor

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

var errNoCRDT = errors.New("ERR unknown command 'CRDT.CONFIG'")

// Compatible servers are identified from INFO, and multi-master setups are critical.
func TestServers(t *testing.T) {
	for name, c := range map[string]struct {
		info     string
		config   map[string]string
		crdt     bool
		product  string
		severity driver.Severity // of the server finding
		masters  string          // expected text of the masters finding, if any
	}{
		"Redis":      {info: "redis_version:8.2.1\r\nredis_mode:standalone\r\nrole:master", product: "Redis 8.2.1", severity: driver.Fine},
		"Valkey":     {info: "redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:8.1.1\r\nrole:master", product: "Valkey 8.1.1", severity: driver.Fine},
		"Enterprise": {info: "redis_version:7.4.0\r\nrlec_version:7.22.0-28\r\nrole:master", product: "Redis Enterprise 7.22.0-28", severity: driver.Fine},
		"active-active Enterprise": {
			info: "redis_version:7.4.0\r\nrlec_version:7.22.0-28\r\nrole:master", crdt: true,
			product: "Redis Enterprise 7.22.0-28", severity: driver.Fine, masters: "active-active",
		},
		"XRedis CRDT": {info: "redis_version:4.0.8\r\nxredis_crdt_version:1.0.18\r\nrole:master", product: "Redis 4.0.8", severity: driver.Fine, masters: "active-active"},
		"old Redis":   {info: "redis_version:5.0.14\r\nrole:master", product: "Redis 5.0.14", severity: driver.Critical},
		"KeyDB":       {info: "redis_version:6.3.4\r\nrole:master\r\nconnected_slaves:0\r\n\r\n# KeyDB\r\nmvcc_depth:0", product: "KeyDB 6.3.4", severity: driver.Fine},
		"KeyDB, active replica": {
			info:    "redis_version:6.3.4\r\n# Replication\r\nrole:active-replica\r\nmaster_global_link_status:up\r\nconnected_masters:1\r\n# KeyDB\r\nmvcc_depth:0",
			product: "KeyDB 6.3.4", severity: driver.Fine, masters: "active replica",
		},
		"KeyDB, active replica without peers": {
			info: "redis_version:6.3.4\r\nrole:master\r\nmvcc_depth:0", config: map[string]string{"active-replica": "yes"},
			product: "KeyDB 6.3.4", severity: driver.Fine, masters: "active replica",
		},
		"KeyDB, multi-master": {
			info: "redis_version:6.3.4\r\nrole:slave\r\nmvcc_depth:0", config: map[string]string{"active-replica": "no", "multi-master": "yes"},
			product: "KeyDB 6.3.4", severity: driver.Fine, masters: "several masters",
		},
		"Dragonfly": {info: "redis_version:7.4.0\r\ndragonfly_version:df-v1.38.0\r\nrole:master", product: "Dragonfly df-v1.38.0", severity: driver.Unchecked},
		"Dragonfly, active replica": {
			info:    "redis_version:7.4.0\r\ndragonfly_version:df-v2.0.2\r\nrole:master\r\nactive_replica:1\r\nmulti_master:1",
			product: "Dragonfly df-v2.0.2", severity: driver.Unchecked, masters: "active replica",
		},
		"Garnet":  {info: "garnet_version:1.0.65\r\nredis_version:7.4.3", product: "Garnet 1.0.65", severity: driver.Unchecked},
		"Kvrocks": {info: "redis_version:4.0.0\r\nkvrocks_version:2.15.0", product: "Kvrocks 2.15.0", severity: driver.Unchecked},
	} {
		t.Run(name, func(t *testing.T) {
			s := &snapshot{info: serverinfo.Parse("# Server\r\n" + c.info + "\r\n"), config: c.config, crdtErr: errNoCRDT}
			if c.crdt {
				s.crdtErr = nil
			}
			findings := s.findings()
			server := finding(findings, "server")
			if product, _, _ := strings.Cut(server.Found, ","); product != c.product || server.Severity != c.severity {
				t.Errorf("server finding = %+v, want %s, %v", server, c.product, c.severity)
			}
			switch masters := finding(findings, "masters"); {
			case c.masters == "" && masters.Check != "":
				t.Errorf("unexpected finding: %+v", masters)
			case c.masters != "" && (masters.Severity != driver.Critical || !strings.Contains(masters.Found, c.masters)):
				t.Errorf("want a critical finding with %q, got %+v", c.masters, masters)
			}
		})
	}
}

func finding(findings []driver.Finding, check string) driver.Finding {
	i := slices.IndexFunc(findings, func(f driver.Finding) bool { return f.Check == check })
	if i < 0 {
		return driver.Finding{}
	}
	return findings[i]
}

// Lagging replicas are reported, and only healthy ones count toward
// min-replicas-to-write.
func TestLaggingReplicas(t *testing.T) {
	c := &snapshot{config: map[string]string{"min-replicas-to-write": "2"}, info: serverinfo.Parse("role:master\r\nconnected_slaves:4\r\nmaster_repl_offset:90000000\r\n" +
		"slave0:ip=10.0.0.7,port=6379,state=online,offset=90000000,lag=0\r\n" +
		"slave3:ip=10.0.0.6,port=6379,state=online,offset=80000000,lag=1\r\n" +
		"slave1:ip=10.0.0.8,port=6379,state=online,offset=80000000,lag=44\r\n" +
		"slave2:ip=10.0.0.9,port=6379,state=wait_bgsave,offset=0,lag=0\r\n")}
	var got []string
	for _, f := range c.checkReplicas() {
		got = append(got, f.Severity.String()+": "+f.Found)
	}
	want := []string{
		"warning: replica 10.0.0.8:6379 last responded 44 seconds ago",
		"warning: replica 10.0.0.9:6379 has not finished its initial sync (wait_bgsave)",
		"warning: replica 10.0.0.6:6379 is 9.5 MB behind",
		"warning: min-replicas-to-write is 2, and the master has no spare replica",
		"warning: locks are granted before they are replicated",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// If CONFIG is denied, INFO still reveals that required replicas are missing.
func TestDoctorWithoutConfig(t *testing.T) {
	c := &snapshot{slowLogDenied: true, user: "app", crdtErr: errNoCRDT, info: serverinfo.Parse("role:master\r\nconnected_slaves:0\r\nmin_slaves_good_slaves:0\r\nmaxmemory_policy:noeviction\r\naof_enabled:1\r\n")}
	findings := c.findings()
	if f := finding(findings, "replicas"); f.Severity != driver.Critical {
		t.Errorf("replicas finding = %+v, want critical", f)
	}
	if f := finding(findings, "persistence"); f.Severity != driver.Fine || f.Found != "appendonly is yes" {
		t.Errorf("unexpected finding: %+v", f)
	}
	if f := finding(findings, "masters"); f.Check != "" {
		t.Errorf("unexpected finding: %+v", f)
	}
	if f := finding(findings, "settings"); f.Severity != driver.Unchecked || !strings.Contains(f.Found, "appendfsync") {
		t.Errorf("settings finding = %+v, want unchecked with appendfsync", f)
	}
}

type errorReply string

func (s errorReply) Error() string { return string(s) }
func (errorReply) RedisError()     {}

// If CRDT.CONFIG is denied on Redis Enterprise, the check is reported as unchecked.
func TestActiveActiveCheckDenied(t *testing.T) {
	c := &snapshot{user: "app", info: serverinfo.Parse("redis_version:7.4.0\r\nrlec_version:7.22.0-28"), crdtErr: errorReply("NOPERM this user has no permissions")}
	if f := finding(c.findings(), "masters"); f.Severity != driver.Unchecked {
		t.Errorf("unexpected finding: %+v", f)
	}
}

func TestScriptsIgnoreMinReplicas(t *testing.T) {
	for version, want := range map[string]driver.Severity{
		"6.0.16": driver.Warning, "6.2.6": driver.Warning, "6.2.7": driver.Critical, "6.2.16": driver.Critical, "7.0.0": driver.Critical,
	} {
		s := &snapshot{info: serverinfo.Fields{"redis_version": version}, config: serverinfo.Fields{"min-replicas-to-write": "1"}}
		if f := s.checkMinReplicas(0, 0); f.Severity != want || strings.Contains(f.Found, "ignore") != (want == driver.Warning) {
			t.Errorf("Redis %s: %+v, want %v", version, f, want)
		}
	}
}

func TestMissingFieldsAreUnchecked(t *testing.T) {
	s := &snapshot{info: serverinfo.Fields{"cluster_enabled": "1"}, crdtErr: errNoCRDT}
	for _, check := range []string{"server", "eviction", "memory", "persistence", "replicas"} {
		if f := finding(s.findings(), check); f.Severity != driver.Unchecked {
			t.Errorf("%s finding = %+v, want unchecked", check, f)
		}
	}
	if f := s.checkCluster(); f != nil {
		t.Errorf("unexpected finding: %+v", f)
	}
}

func TestMemoryFindingNamesTokenKeys(t *testing.T) {
	s := &snapshot{info: serverinfo.Fields{"used_memory": "100", "maxmemory": "100", "maxmemory_policy": "noeviction"}}
	if f := s.checkMemory()[0]; !strings.Contains(f.Remedy, ":hf:token") || !strings.Contains(f.Remedy, "token_ttl") {
		t.Errorf("memory finding = %+v", f)
	}
}

func TestClusterFailoverTakesTwiceTheLongestNodeTimeout(t *testing.T) {
	for want, timeouts := range map[string][]string{
		"a failover can take 10s, by cluster-node-timeout":    {"5000", "5000"},
		"a failover can take 30s":                             {"5000", "15000", ""},
		"with the server's defaults, a failover can take 30s": {""},
	} {
		var masters []*snapshot
		for _, timeout := range timeouts {
			masters = append(masters, &snapshot{
				viaCluster: true, info: serverinfo.Fields{"cluster_enabled": "1"}, config: serverinfo.Fields{nodeTimeoutSetting: timeout},
			})
		}
		if f := finding(checkClusterFailoverTime(masters), "failover-time"); f.Severity != driver.Fine || !strings.HasPrefix(f.Found, want) {
			t.Errorf("node timeouts %q: %+v, want a fine finding with %q", timeouts, f, want)
		}
	}
}

func TestSettingThatNeedsAReplicaIsNamedWithoutConfig(t *testing.T) {
	s := &snapshot{requiredReplicas: 2, info: serverinfo.Fields{"min_slaves_good_slaves": "2"}}
	if got := s.fullCopyRisk(); !strings.HasPrefix(got, "with min-replicas-to-write and replicas=2,") {
		t.Errorf("got %q, want both settings", got)
	}
}
