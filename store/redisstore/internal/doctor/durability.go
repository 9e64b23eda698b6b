package doctor

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// This file checks for conditions in which a server loses or refuses locks.

const secondHolderRisk = "A holder notices only at its next renewal. Until then, a second client may hold the same lock."

// checkEviction checks the eviction policy. Locks have a TTL, so every policy that
// evicts keys can evict them.
func (s *snapshot) checkEviction() []driver.Finding {
	policy, limit := s.info["maxmemory_policy"], s.info.Int("maxmemory")
	f := driver.Finding{Check: "eviction", Severity: driver.Critical, Settings: configSet("maxmemory-policy", "noeviction")}
	evicted := ""
	if n := s.info.Int("evicted_keys"); n > 0 {
		evicted = fmt.Sprintf("; it has evicted %s since it started", plural(n, "key"))
	}
	switch {
	case s.info["cache_mode"] == "cache": // Dragonfly
		f.Found = "cache_mode is on" + evicted
		f.Settings = []driver.Setting{{Where: "dragonfly", Line: "--cache_mode=false"}}
	case policy == "":
		f.Severity, f.Found, f.Settings = driver.Unchecked, "the server does not report its maxmemory-policy", nil
		f.Risk, f.Remedy = "If it evicts keys, it evicts locks.", "Verify that the policy is noeviction."
		return []driver.Finding{f}
	case policy == "noeviction":
		f.Severity, f.Found, f.Settings = driver.Fine, "maxmemory-policy is noeviction"+evicted, nil
		return []driver.Finding{f}
	case limit == 0:
		f.Severity = driver.Warning
		f.Found = "maxmemory-policy is " + policy + ", which has no effect while maxmemory is 0" + evicted
	default:
		f.Found = fmt.Sprintf("maxmemory-policy is %s, with maxmemory %s%s", policy, formatBytes(limit), evicted)
	}
	f.Risk = "When its memory is full, Redis deletes locks that are held. " + secondHolderRisk
	f.Remedy = "If this server is a cache, use a separate Redis for locks. Otherwise, disable eviction:"
	return []driver.Finding{f}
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
	f.Remedy = "If you lock many distinct names and their token keys (*:hf:token) stay for hours, set a shorter token_ttl. " +
		"To make room now, raise the limit:"
	f.Settings = configSet("maxmemory", fmt.Sprintf("%dmb", 2*max(limit, used)>>20+1))
	return []driver.Finding{f}
}

// checkPersistence checks whether locks survive a restart.
func (s *snapshot) checkPersistence() []driver.Finding {
	if s.info["aof_enabled"] == "" {
		return notReported("persistence", "whether it has an append-only file")
	}
	f := driver.Finding{Check: "persistence", Severity: driver.Warning, Risk: secondHolderRisk}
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
		f.Remedy = "Enable the append-only file, or wait for the longest TTL before restarting a stopped server. " +
			"Use CONFIG SET first, because a restart with only redis.conf changed loses the server's data."
		f.Settings = configSet("appendonly", "yes")
	}
	return append(s.checkDisk(), f)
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
		if stats := s.info["cmdstat_"+name]; stats != "" {
			_, _ = fmt.Sscanf(stats, "calls=%d,", &calls)
		}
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
		Risk:   "Each call deletes all locks in at least one database. " + secondHolderRisk,
		Remedy: "Find the caller, such as a deployment that clears a cache. Use a separate Redis for locks, or disable the commands:",
		Settings: []driver.Setting{
			{Where: "redis.conf", Line: `rename-command FLUSHALL ""`},
			{Where: "redis.conf", Line: `rename-command FLUSHDB ""`},
		},
	}}
}
