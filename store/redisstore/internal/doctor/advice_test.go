package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

const (
	oneReplica  = "role:master slave0:ip=127.0.0.1,port=1,state=online,lag=0 "
	twoReplicas = oneReplica + "slave1:ip=127.0.0.1,port=2,state=online,lag=0 "
	placeholder = "role:master slave0:ip=0.0.0.0,port=0,state=online,lag=0 "
	cacheInfo   = "maxmemory_policy:allkeys-lru maxmemory:1000 "
	// ElastiCache Serverless shows no more than this.
	serverlessInfo = oneReplica + "redis_version:7.1 redis_mode:cluster run_id:0"
)

// stockSnapshot returns a master with the default settings and the given fields of INFO.
func stockSnapshot(fields string) *snapshot {
	s := &snapshot{
		user: "app", crdtErr: errNoCRDT, info: serverinfo.Parse(strings.ReplaceAll(fields, " ", "\n")),
		config: serverinfo.Fields{"appendfsync": "everysec", "min-replicas-to-write": "0"},
	}
	s.service, s.fewestReplicas = serviceOf(s.info), s.healthyReplicas()
	return s
}

func TestAdviceFitsTheDeployment(t *testing.T) {
	noWait := func(s *snapshot) { s.waitErr = errorReply("ERR unknown command 'wait'") }
	noConfig := func(s *snapshot) { s.config, s.unknown = nil, map[string]bool{"config": true} }
	asAmazon := func(name string) func(*snapshot) {
		return func(s *snapshot) { s.service = serviceOf(serverinfo.Fields{"os": "Amazon " + name}) }
	}
	for name, c := range map[string]struct {
		info       string
		change     func(*snapshot)
		check      string
		want       driver.Severity
		has, lacks string
	}{
		"two replicas confirm":   {twoReplicas, nil, "confirmation", driver.Warning, "replicas=1", ""},
		"one replica does not":   {oneReplica, nil, "confirmation", driver.Warning, "two healthy replicas", "replicas=1"},
		"a replica is frozen":    {oneReplica + "slave1:ip=127.0.0.1,port=2,state=online,lag=44", nil, "confirmation", driver.Warning, "fencing", "replicas=1"},
		"another master has one": {twoReplicas, func(s *snapshot) { s.fewestReplicas = fewestReplicas([]*snapshot{s, stockSnapshot(oneReplica)}) }, "confirmation", driver.Warning, "fencing", "replicas=1"},
		"WAIT is missing":        {twoReplicas, noWait, "confirmation", driver.Warning, "fencing", "replicas=1"},
		"a wrapped cluster":      {twoReplicas, func(s *snapshot) { s.wrapped = true }, "confirmation", driver.Warning, "fencing", "replicas=1"},
		"a missing WAIT is used": {placeholder, func(s *snapshot) { noWait(s); s.requiredReplicas = 1 }, "confirmation", driver.Critical, "replicas=0", ""},
		"a placeholder":          {placeholder, nil, "replicas", driver.Unchecked, "placeholder", ""},

		"one replica and a minimum": {oneReplica, nil, "replicas", driver.Warning, "fencing", "CONFIG SET"},
		"one replica on Redis 6.0":  {oneReplica + "redis_version:6.0.16", nil, "replicas", driver.Warning, "Upgrade", "replicas=1"},
		"sentinels need no minimum": {twoReplicas, func(s *snapshot) { s.viaSentinels = true }, "replicas", driver.Fine, "", ""},

		"a hidden limit":      {"maxmemory_policy:volatile-lru evicted_keys:4711", nil, "eviction", driver.Critical, "leases end", "no effect"},
		"an unknown policy":   {"maxmemory_policy:optimistic-volatile", nil, "eviction", driver.Critical, "No lock can be acquired", "leases end"},
		"a cache is refused":  {cacheInfo, nil, "eviction", driver.Critical, "No lock can be acquired", "every server"},
		"a cache is accepted": {cacheInfo, func(s *snapshot) { s.acceptEviction = true }, "eviction", driver.Critical, "second client", "No lock"},
		"CONFIG is missing":   {cacheInfo, noConfig, "eviction", driver.Critical, "{service maxmemory-policy noeviction}", "CONFIG SET"},
		"CONFIG is denied":    {cacheInfo, func(s *snapshot) { s.config = nil }, "eviction", driver.Critical, "{service maxmemory-policy noeviction}", ""},
		"the machine is full": {"maxmemory_policy:noeviction maxmemory:60 used_memory:60 total_system_memory:100", nil, "memory", driver.Critical, "more memory", "CONFIG SET"},

		"no edit of redis.conf alone": {"aof_enabled:0", noConfig, "persistence", driver.Warning, "console", "appendonly yes"},
		"ElastiCache":                 {"aof_enabled:0", asAmazon("ElastiCache"), "persistence", driver.Warning, "MemoryDB", "appendonly yes"},
		"MemoryDB saves":              {"aof_enabled:0", asAmazon("MemoryDB"), "persistence", driver.Fine, "", ""},
		"MemoryDB confirms":           {twoReplicas, asAmazon("MemoryDB"), "confirmation", driver.Fine, "", ""},
		"Serverless evicts":           {serverlessInfo, noConfig, "eviction", driver.Critical, "can be changed", "noeviction"},
		"Serverless has no run ID":    {serverlessInfo, nil, "restart-pause", driver.Unchecked, "run ID", ""},

		"no replication ID": {"role:master", nil, "tokens", driver.Unchecked, "clocks", ""},
		"a replication ID":  {"master_replid:1", nil, "tokens", 0, "", ""},
		"no pause":          {"run_id:1", func(s *snapshot) { s.noPause = true }, "restart-pause", driver.Warning, "restart_pause=off", ""},
		"a pause":           {"run_id:1", nil, "restart-pause", 0, "", ""},
		"a flush":           {"cmdstat_flushall:calls=1,", nil, "flushes", driver.Warning, "Detached locks", "rename-command"},
	} {
		s := stockSnapshot(c.info)
		if c.change != nil {
			c.change(s)
		}
		f := finding(s.findings(), c.check)
		if text := fmt.Sprint(f); f.Severity != c.want || !strings.Contains(text, c.has) || c.lacks != "" && strings.Contains(text, c.lacks) {
			t.Errorf("%s: got %+v\nwant %v with %q and without %q", name, f, c.want, c.has, c.lacks)
		}
	}
}
