package serverinfo

import (
	"slices"
	"testing"
)

func TestHiddenSettingsCountAsEviction(t *testing.T) {
	for info, want := range map[string]Eviction{
		"maxmemory_policy:noeviction\nmaxmemory:100": NoEviction,
		"maxmemory_policy:noeviction":                NoEviction,
		"maxmemory_policy:allkeys-lru\nmaxmemory:0":  NoEviction,
		"maxmemory:0": NoEviction,
		"maxmemory_policy:volatile-ttl\nmaxmemory:100": EvictsExpiring,
		"maxmemory_policy:volatile-lru":                EvictsExpiring,
		"maxmemory:100":                                EvictsExpiring,
		"":                                             EvictsExpiring,
		"maxmemory_policy:allkeys-lfu\nmaxmemory:100": EvictsAny,
		"cache_mode:cache\nmaxmemory:100":             EvictsAny,
		"maxmemory_policy:allkeys-random":             EvictsAny,
		"maxmemory_policy:optimistic-volatile":        EvictsAny,
	} {
		if got := Parse(info).Eviction(); got != want {
			t.Errorf("%q: got %v, want %v", info, got, want)
		}
	}
}

func TestPlaceholderIsNotAReplica(t *testing.T) {
	info := Parse("slave0:ip=0.0.0.0,port=0,state=online,offset=0,lag=0\nslave1:ip=127.0.0.1,port=6380,state=online,offset=0,lag=0")
	if got, want := info.ReplicaAddrs(), []string{"127.0.0.1:6380"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
