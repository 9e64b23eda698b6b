package doctor

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// This file checks for conditions in which a server loses or refuses locks.

const secondHolderRisk = "A holder notices only at its next renewal. Until then, a second client may hold the same lock."

const unseenRestartRisk = "Clients recognize a restart only if a holder reconnects first. Otherwise, a second client may acquire a held lock."

// lossRisk is the harm of a restart, failover or flush that loses data.
func (s *snapshot) lossRisk() string {
	const records = "Detached locks, minimum holds and closed latches are lost, and a job may run again for its tick or period. "
	if s.noPause || len(s.shards) > 1 {
		return records + secondHolderRisk
	}
	return records + "A lock can get a second holder if the first is paused or cut off for the next 2 s, or if a client uses another library."
}

// checkPause checks that the store pauses after a restart.
func (s *snapshot) checkPause() []driver.Finding {
	f := driver.Finding{Check: "restart-pause"}
	switch id := s.info["run_id"]; {
	case s.noPause:
		f.Severity, f.Found = driver.Warning, "restart_pause is off"
		f.Risk = "After a restart, a failover or a flush, this client can acquire a lock that is still held."
		f.Remedy = "Outside of tests, remove restart_pause=off from the URL, or NoRestartPause from the options."
	case len(s.info) > 0 && (id == "" || id == "0"):
		f.Severity, f.Found = driver.Unchecked, "the server does not report a run ID"
		f.Risk, f.Remedy = unseenRestartRisk, fencingRemedy+"."
	default:
		return nil
	}
	return []driver.Finding{f}
}

// checkEviction checks the eviction policy. Locks have a TTL, so every policy that
// evicts keys can evict them.
func (s *snapshot) checkEviction() []driver.Finding {
	policy, eviction := s.info["maxmemory_policy"], s.info.Eviction()
	f := driver.Finding{
		Check: "eviction", Severity: driver.Critical, Found: "maxmemory-policy is " + policy, Risk: s.evictionRisk(policy),
		Remedy:   "If this server is a cache, use a separate Redis for locks. Otherwise, disable eviction:",
		Settings: configSet("maxmemory-policy", "noeviction"),
	}
	switch {
	case s.info["cache_mode"] == "cache": // Dragonfly
		f.Found, f.Risk = "cache_mode is on", evictedRisk+secondHolderRisk
		f.Settings = []driver.Setting{{Where: "dragonfly", Line: "--cache_mode=false"}}
	case policy == "" && s.service == serverless:
		f.Found = string(serverless) + " evicts keys that have a TTL"
	case policy == "" && eviction == serverinfo.NoEviction:
		f = driver.Finding{Check: f.Check, Severity: driver.Fine, Found: "maxmemory is 0"}
	case policy == "":
		f.Severity, f.Found, f.Settings = driver.Unchecked, "the server does not report its maxmemory-policy", nil
		f.Risk = "If it evicts keys, leases end. If it also evicts keys without a TTL, a second client may hold the same lock."
		f.Remedy = "Verify that the policy is noeviction."
	case policy == "noeviction":
		f = driver.Finding{Check: f.Check, Severity: driver.Fine, Found: f.Found}
	case eviction == serverinfo.NoEviction:
		f.Severity, f.Risk = driver.Warning, "This matters once a limit is set. "+f.Risk
		f.Found += ", which has no effect while maxmemory is 0"
	case s.info["maxmemory"] == "":
		f.Found += ", with a limit that the server does not report"
	default:
		f.Found += ", with maxmemory " + formatBytes(s.info.Int("maxmemory"))
	}
	if n := s.info.Int("evicted_keys"); n > 0 {
		f.Found += fmt.Sprintf("; it has evicted %s since it started", plural(n, "key"))
	}
	return []driver.Finding{f}
}

const evictedRisk = "When its memory is full, Redis deletes locks that are held. "

func (s *snapshot) evictionRisk(policy string) string {
	switch {
	case serverinfo.Fields{"maxmemory_policy": policy}.Eviction() != serverinfo.EvictsAny:
		return evictedRisk + "Their leases end. Clients of other libraries can then become second holders."
	case s.acceptEviction:
		return evictedRisk + secondHolderRisk
	}
	return "No lock can be acquired, because Redis may delete any key when its memory is full."
}

// checkMemory checks the free memory. checkEviction covers servers that evict keys.
func (s *snapshot) checkMemory() []driver.Finding {
	if s.info["used_memory"] == "" || s.info["maxmemory"] == "" {
		return notReported("memory", "its memory use and limit")
	}
	used, limit := s.info.Int("used_memory"), s.info.Int("maxmemory")
	f := driver.Finding{Check: "memory", Severity: driver.Fine}
	belowLimit := used < limit/10*9
	switch {
	case limit == 0 && s.node != "": // omit the usage so that healthy nodes have identical findings
		f.Found = "no limit"
	case limit == 0:
		f.Found = formatBytes(used) + " used, no limit"
	case belowLimit && s.node != "":
		f.Found = "less than 90% of " + formatBytes(limit) + " used"
	default:
		f.Found = fmt.Sprintf("%s of %s used", formatBytes(used), formatBytes(limit))
	}
	if limit == 0 || belowLimit || s.info["maxmemory_policy"] != "noeviction" {
		return []driver.Finding{f}
	}
	f.Severity = driver.Warning
	f.Risk = "When memory is full, Redis refuses new locks. Existing locks can still be renewed and released."
	if used >= limit {
		f.Severity = driver.Critical
		f.Risk = "Redis refuses new locks. Existing locks can still be renewed and released."
	}
	f.Remedy = "If you lock many distinct names and their token keys (*:hf:token) stay for hours, set a shorter token_ttl. "
	raised := 2 * max(limit, used)
	if total := s.info.Int("total_system_memory"); total > 0 && raised > total/4*3 { // the kernel would kill the server
		f.Remedy += "To make room now, delete data or use a machine with more memory."
		return []driver.Finding{f}
	}
	f.Remedy += "To make room now, raise the limit:"
	f.Settings = configSet("maxmemory", fmt.Sprintf("%dmb", raised>>20+1))
	return []driver.Finding{f}
}

// checkPersistence checks whether locks survive a restart.
func (s *snapshot) checkPersistence() []driver.Finding {
	if s.service == memoryDB {
		return []driver.Finding{{Check: "persistence", Severity: driver.Fine, Found: "MemoryDB logs each write"}}
	}
	if s.info["aof_enabled"] == "" {
		return notReported("persistence", "whether it has an append-only file")
	}
	f := driver.Finding{Check: "persistence", Severity: driver.Warning, Risk: s.lossRisk()}
	saves, known := s.config["save"]
	fsync := s.config["appendfsync"]
	switch {
	case s.info["aof_enabled"] == "1" && fsync == "no":
		f.Found = "appendfsync is no: a power failure can lose the last 30 seconds of locks"
		f.Remedy, f.Settings = "Sync to disk every second:", configSet("appendfsync", "everysec")
	case s.info["aof_enabled"] == "1":
		f.Severity, f.Risk = driver.Fine, ""
		f.Found = strings.TrimSuffix("appendonly is yes, with appendfsync "+fsync, ", with appendfsync ")
	default:
		f.Found = "appendonly is no: a restart loses the locks acquired since the last snapshot"
		if known && saves == "" {
			f.Found = "nothing is written to disk: a restart loses all locks"
		}
		f.Remedy, f.Settings = s.persistenceRemedy()
	}
	return append(s.checkDisk(), f)
}

func (s *snapshot) persistenceRemedy() (string, []driver.Setting) {
	const why = "because a restart with only redis.conf changed loses the server's data."
	switch {
	case s.service == elastiCache || s.service == serverless:
		return "ElastiCache has no append-only file. " + fencingRemedy + ", or use MemoryDB or ElastiCache's synchronous durability.", nil
	case s.unknown["config"]:
		return "Enable the append-only file in the service's console, if it offers one. On your own server, allow CONFIG SET and use that, " + why, nil
	}
	return "Enable the append-only file. Use CONFIG SET first, " + why, configSet("appendonly", "yes")
}

// checkDisk checks for failed saves, after which Redis refuses all writes. A failed
// snapshot has that effect only if snapshots are configured.
func (s *snapshot) checkDisk() []driver.Finding {
	saves, known := s.config["save"]
	stopsWrites := (saves != "" || !known) && s.config["stop-writes-on-bgsave-error"] != "no"
	failed := ""
	switch {
	case s.info["aof_last_write_status"] == "err":
		failed = "the last write to the append-only file failed"
	case s.info["rdb_last_bgsave_status"] == "err" && stopsWrites:
		failed = "the last snapshot failed"
	default:
		return nil
	}
	return []driver.Finding{{
		Check: "disk", Severity: driver.Critical, Found: failed,
		Risk:   "Redis refuses all writes until it can save again. No lock can be acquired, renewed or released.",
		Remedy: "Check the Redis log for the cause, usually a full disk. After fixing it, run:",
		Settings: []driver.Setting{
			{Where: "redis-cli", Line: "BGSAVE"},
		},
	}}
}

// checkFlushes checks whether FLUSHALL or FLUSHDB has been used.
func (s *snapshot) checkFlushes() []driver.Finding {
	var called []string
	for _, name := range []string{"flushall", "flushdb"} {
		var calls int64
		_, _ = fmt.Sscanf(s.info["cmdstat_"+name], "calls=%d,", &calls)
		if calls > 0 {
			called = append(called, fmt.Sprintf("%s %s", strings.ToUpper(name), plural(calls, "time")))
		}
	}
	if len(called) == 0 {
		return nil
	}
	return []driver.Finding{{
		Check: "flushes", Severity: driver.Warning,
		Found:  "clients have called " + strings.Join(called, " and ") + " since the server started",
		Risk:   "Each call erases at least one database. " + s.lossRisk() + " Holds that are younger than a second are at risk too.",
		Remedy: "Find the caller, such as a deployment that clears a cache. If it must flush, use a separate Redis for locks.",
	}}
}
