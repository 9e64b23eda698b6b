package stores

import (
	"slices"
	"testing"
)

// SoakOnly names the stores that are in [All] only under the tag soak. The gate neither
// installs their servers nor links their clients into every test.
var SoakOnly = []string{"kubernetes", "s3", "mongodb"}

// The files of [SoakOnly] add their stores to these lists.
var (
	all        = []Store{sqlite, oneRedis, redlock, postgres, mysql, zookeeper, etcd}
	variants   = []Store{redisString}
	topologies = []Store{
		oneRedis.encrypted(), RedisSentinel, RedisSentinel.encrypted(), RedisCluster, RedisCluster.encrypted(), postgres.encrypted(),
	}
)

// All returns the [Selected] stores that processes can share.
func All() []Store { return selected(all) }

// Variants returns [All], and their variants that keep locks in another way.
func Variants() []Store { return selected(all, variants) }

// Topologies returns [All], and their variants that reach the servers in another way.
func Topologies() []Store { return selected(all, topologies) }

// Virtual returns the stores that run in virtual time. Start them inside the bubble.
func Virtual() []Store { return []Store{memory, memoryQuorum, watched, exact, polled} }

// With returns the stores that have the trait.
func With(t Trait) []Store {
	return slices.DeleteFunc(All(), func(s Store) bool { return !s.Has(t) })
}

// Without returns the stores that lack the trait.
func Without(t Trait) []Store {
	return slices.DeleteFunc(All(), func(s Store) bool { return s.Has(t) })
}

// Named returns a store from any of the lists, even if it is not selected. It panics if the
// name is unknown.
func Named(name string) Store {
	s, ok := find(name)
	if !ok {
		panic("stores: unknown store " + name)
	}
	return s
}

func find(name string) (Store, bool) {
	for _, s := range slices.Concat(all, variants, topologies, Virtual()) {
		if s.Name == name {
			return s, true
		}
	}
	return Store{}, false
}

// CheckCovered fails the test unless each of [All] is either in a test's own list of names,
// or has a reason for its absence.
func CheckCovered(tb testing.TB, names []string, reasons map[string]string) {
	tb.Helper()
	for _, s := range all {
		switch covered, reason := slices.Contains(names, s.Name), reasons[s.Name]; {
		case !covered && reason == "":
			tb.Errorf("these tests do not run on %s; add it, or give a reason", s.Name)
		case covered && reason != "":
			tb.Errorf("these tests run on %s; remove the reason for its absence", s.Name)
		}
	}
}
