// Package serverinfo parses the replies to INFO and CLUSTER INFO.
package serverinfo

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// MinVersion is the oldest Redis version that has all commands used by the scripts.
const MinVersion = "6.0"

// Fields maps the names of INFO fields or settings to their values.
type Fields map[string]string

// Parse parses lines of the form NAME:VALUE.
func Parse(text string) Fields {
	f := Fields{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok && !strings.HasPrefix(name, "#") {
			f[name] = value
		}
	}
	return f
}

// Int returns a numeric field, or 0 if the field is missing or not a number.
func (f Fields) Int(name string) int64 {
	n, _ := strconv.ParseInt(f[name], 10, 64)
	return n
}

// Mode returns "standalone", "cluster" or "sentinel", or "" if unknown. Valkey has
// renamed the field.
func (f Fields) Mode() string { return cmp.Or(f["redis_mode"], f["server_mode"]) }

// TooOld reports whether the server is a Redis before MinVersion. Another product, which
// reports a version of its own, may imitate any Redis version.
func (f Fields) TooOld() bool {
	for name := range f {
		if strings.HasSuffix(name, "_version") && name != "redis_version" && name != "gcc_version" {
			return false
		}
	}
	return f["redis_version"] != "" && Older(f["redis_version"], MinVersion)
}

// Promoted reports whether the server has taken over from another master.
func (f Fields) Promoted() bool { return strings.Trim(f["master_replid2"], "0") != "" }

// Eviction says which keys a server may delete when its memory is full.
type Eviction int

const (
	NoEviction     Eviction = iota
	EvictsExpiring          // only keys with a TTL
	EvictsAny               // also under an unknown policy: Upstash's optimistic-volatile takes any key in the end
)

// Eviction classifies the server's policy. Managed services hide settings, so a missing
// limit counts as a limit, and a missing policy as their usual one, volatile-lru.
func (f Fields) Eviction() Eviction {
	switch policy := f["maxmemory_policy"]; {
	case policy == "noeviction", f["maxmemory"] == "0":
		return NoEviction
	case policy != "" && !strings.HasPrefix(policy, "volatile-"), f["cache_mode"] == "cache": // the second is Dragonfly's
		return EvictsAny
	}
	return EvictsExpiring
}

// A Replica describes one replica, as reported by its master.
type Replica struct {
	Addr   string
	State  string
	Lag    int64 // seconds since its last acknowledgment
	Behind int64 // bytes that it has not acknowledged
}

// Replicas returns the server's replicas. It skips the placeholder at port 0, which Redis
// Cloud and Azure Managed Redis show even without replication.
func (f Fields) Replicas() (replicas []Replica) {
	sent := f.Int("master_repl_offset")
	for i := 0; ; i++ {
		line, ok := f["slave"+strconv.Itoa(i)]
		if !ok {
			return replicas
		}
		r := Fields{}
		for pair := range strings.SplitSeq(line, ",") {
			name, value, _ := strings.Cut(pair, "=")
			r[name] = value
		}
		if r["port"] == "0" {
			continue
		}
		replicas = append(replicas, Replica{
			Addr: net.JoinHostPort(r["ip"], r["port"]), State: r["state"],
			Lag: r.Int("lag"), Behind: max(sent-r.Int("offset"), 0),
		})
	}
}

// ReplicaAddrs returns the addresses of the server's replicas.
func (f Fields) ReplicaAddrs() (addrs []string) {
	for _, r := range f.Replicas() {
		addrs = append(addrs, r.Addr)
	}
	return addrs
}

// Older reports whether version a is older than b. It ignores patch levels.
func Older(a, b string) bool { return slices.Compare(majorMinor(a), majorMinor(b)) < 0 }

func majorMinor(version string) []int {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // 0 if it is not a number
	return []int{major, minor}
}
