package workloads

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// LibraryBenchmarks compares Holdfast with other Redis libraries, and with itself at other sizes
// and versions.
func LibraryBenchmarks(s Sizes) []Benchmark {
	return slices.Concat(peerBenchmarks(), SharedBenchmarks(), growthBenchmarks(s), quorumBenchmarks(), pairedBenchmarks(RedisStore), pairedBenchmarks(RedisFar), releaseBenchmarks())
}

var (
	peers    = []string{"redislock", "redsync", "rueidislock", contestants.Redisson}
	networks = []Store{RedisStore, RedisNear, RedisFar}
)

var peerTargets = map[string][]Target{
	"redis/serial":        {AtMost("p50", 1.3, peers...), AtMost("allocs", 45)},
	"redis/parallel":      {AtLeast("rate", 1.15, peers...)},
	"redis/handoff":       {AtMost("p50", 1.5, peers...)},
	"redis/crowd":         {AtLeast("rate", 1.15, peers...)},
	"redis-0.25ms/random": {AtMost("p50", 1.1, peers...), AtMost("p99", 1.3, peers...)},
	"redis-1ms/serial":    {AtMost("p50", 1.05, peers...)},
	"redis-1ms/parallel":  {AtLeast("rate", 1, peers...)},
	"redis-1ms/crowd":     {AtLeast("rate", 1.1, peers...)},
	"redis-1ms/random":    {AtMost("p50", 1.05, peers...)},
	"redis-1ms/handoff":   {AtMost("p50", 1.05, peers...)},

	"redis/turn-0":         {AtLeast("rate", 6, peers...), Below("p99", 1, peers...), AtLeast("share", 0.5)},
	"redis-1ms/turn-0":     {AtLeast("rate", 15, peers...)},
	"redis-1ms/turn-1ms":   {AtLeast("rate", 2.5, peers...)},
	"redis-1ms/single-1ms": {AtLeast("rate", 1.15, "redislock")},
	"redis-1ms/single-5ms": {AtLeast("rate", 1.05, "redislock")},
	"redis-0.25ms/sale":    {AtLeast("rate", 1.2, peers...), AtMost("p99", 0.5, peers...)},
}

// versusPeers compares the peers with the named forms of Holdfast.
func versusPeers(s Store, w Workload, own ...string) Benchmark {
	b := Benchmark{Store: s, Workload: w, Contestants: contestants.Libraries(append(own, peers...)...)}
	b.Targets = peerTargets[b.ID()]
	return b
}

func peerBenchmarks() []Benchmark {
	sizes := contestants.HoldfastAt("goroutines", 512, 64)
	all := []Benchmark{
		{RedisStore, renewal, contestants.Libraries("Holdfast", "redislock", "redsync", "rueidislock"), nil},
		{RedisStore, metricsCost, contestants.Libraries("Holdfast"), []Target{AtMost("ratio", 1.05), {Key: "control"}}},
		{RedisStore, scaling, sizes, []Target{AtMost("cpu", 1.15, sizes[1].Name)}},
	}
	for _, s := range networks {
		all = append(all,
			Benchmark{s, ping, contestants.Libraries("PING"), nil},
			versusPeers(s, parallel, "Holdfast"),
			versusPeers(s, crowd, "Holdfast"),
			versusPeers(s, Serial, "Holdfast"),
			versusPeers(s, random, "Holdfast"),
			versusPeers(s, handOff(2*contestants.RetryDelay), "Holdfast"),
		)
	}
	for _, w := range Lists {
		all = append(all, Benchmark{RedisFar, w, contestants.Libraries("Holdfast", "redislock"), nil})
	}
	return all
}

// TurnBenchmarks compares Holdfast with other Redis libraries on one busy name.
func TurnBenchmarks() (all []Benchmark) {
	for _, s := range networks {
		// The proxy must add little more than its delay.
		all = append(all, Benchmark{s, ping, contestants.Libraries("PING"), []Target{AtMost("p50", Micros(2*s.Delay)+200)}})
	}
	for _, s := range []Store{RedisStore, RedisFar} {
		for _, w := range Turns {
			all = append(all, versusPeers(s, w, "Holdfast", "Holdfast MaxHold"))
		}
	}
	for _, w := range Singles {
		// Eight JVMs would take the cores from each other.
		b := Benchmark{RedisFar, w, contestants.Libraries("Holdfast", "redislock", "redsync", "rueidislock"), nil}
		b.Targets = peerTargets[b.ID()]
		all = append(all, b)
	}
	return append(all, versusPeers(RedisNear, Sale, "Holdfast", "Holdfast MaxHold"))
}

// SharedBenchmarks compares read locks and permits with those of Redisson.
func SharedBenchmarks() (all []Benchmark) {
	both := contestants.Libraries("Holdfast", contestants.Redisson)
	for _, k := range []sharedKind{readLocks, permits} {
		holders := contestants.HoldfastAt(k.holders, 1000, 100)
		all = append(all,
			Benchmark{RedisStore, k.parallel(), both, []Target{AtLeast("rate", 3, contestants.Redisson)}},
			Benchmark{RedisStore, k.oneName(), both, []Target{AtLeast("rate", 3, contestants.Redisson)}},
			Benchmark{RedisStore, k.amongHolders(), holders, []Target{AtMost("p50", 2, holders[1].Name), AtMost("scripts", 2)}},
		)
	}
	return all
}

func growthBenchmarks(s Sizes) []Benchmark {
	var (
		jobs = contestants.HoldfastAt("processes", s.processes, s.processes/4)
		used = contestants.HoldfastAt("names", s.many, 10*s.many)
		held = contestants.HoldfastAt("names", s.many, s.many/10)
		live = contestants.HoldfastAt("names", s.live, s.live/10)

		perJob  = []Target{AtMost("requests", 6), {Key: "all"}, AtMost("cpu", 5, jobs[1].Name)}
		perName = []Target{AtMost("held", 1500), AtMost("awaited", 4000), {Key: "stacks"}}
		left    = []Target{Below("left", 2), Below("left", 2).Of(1)}
	)
	return []Benchmark{
		{RedisStore, redisProcesses, jobs, perJob},
		{RedisStore, leftover, used, left},
		{RedisStore, memory, live[:1], perName},
		{sqliteStore, sqliteProcesses, jobs, perJob},
		{sqliteStore, leftover, used[:1], left[:1]},
		{sqliteStore, memory, live[:1], perName},
		{sqliteStore, unlockAll, held, []Target{AtMost("cpu", 12, held[1].Name)}},
		{sqliteStore, awaited, live, []Target{AtMost("p50", 1.5, live[1].Name), AtMost("cpu", 1.5, live[1].Name)}},
	}
}

// quorumBenchmarks compares Redlock with redsync.
func quorumBenchmarks() []Benchmark {
	both, once := contestants.Libraries("Holdfast", "redsync"), Serial
	once.once = true // with a fault, one cycle of redsync takes seconds
	rate := []Target{shown("rate", "redsync")}
	return []Benchmark{
		{redlockStore, Serial, both, rate},
		{redlockStore, parallel, both, []Target{AtLeast("rate", 2.5, "redsync")}},
		{redlockDistant, Serial, both, []Target{AtLeast("rate", 1, "redsync")}},
		{redlockKilled, once, both, rate},
		{redlockFrozen, once, both, rate},
	}
}

// pairedBenchmarks compares the cycles on a store with those of the latest release.
func pairedBenchmarks(s Store) []Benchmark {
	s.Name, s.Title = s.Name+"-paired", s.Title+", beside the latest release"
	both := append(contestants.Libraries("Holdfast"), contestants.LatestRelease)
	asFast := []Target{AtLeast("rate", 0.95, contestants.LatestRelease.Name)}
	return []Benchmark{{s, Serial, both, asFast}, {s, parallel, both, asFast}, {s, contended(2, 16), both, asFast}}
}

// releaseBenchmarks guards against other regressions since the latest release.
func releaseBenchmarks() []Benchmark {
	latest := contestants.LatestRelease.Name
	both := append(contestants.Libraries("Holdfast"), contestants.LatestRelease)
	return []Benchmark{
		{sqliteStore, parallel, both, []Target{AtLeast("rate", 0.95, latest)}},
		{sqliteStore, idleRun, both, []Target{shown("p50", latest), {Key: "p50"}}},
		{sqliteStore, busyRun, both, []Target{AtMost("p50", 2, latest), AtMost("mean", 2, latest)}},
		{toolchain, ColdBuild, contestants.Libraries("Holdfast"), []Target{{Key: "time"}}},
	}
}

// SentinelBenchmarks compares a client of Sentinel with that of the latest release.
func SentinelBenchmarks() []Benchmark {
	both := append(contestants.Libraries("Holdfast"), contestants.LatestRelease)
	asFast := []Target{AtLeast("rate", 0.97, contestants.LatestRelease.Name)}
	return []Benchmark{
		{sentinelStore, Serial, both, asFast},
		{sentinelStore, parallel, both, asFast},
		{sentinelStore, contended(2, 16), both, asFast},
		{sentinelStore, sentinelConnections, both, []Target{AtMost("connections", 4)}},
	}
}

// StoreBenchmarks compares the stores with each other, and each with the usual way to lock on
// its server.
func StoreBenchmarks() []Benchmark {
	alone := contestants.Libraries("Holdfast")
	versus := func(s Store, w Workload, baseline string, ratio float64) Benchmark {
		return Benchmark{s, w, contestants.Libraries("Holdfast", baseline), []Target{AtLeast("rate", ratio, baseline)}}
	}
	renewing := []Target{AtMost("statements", 1), AtMost("connections", 4), AtMost("bytes", 1500)}
	var all []Benchmark
	for _, s := range []Store{sqliteStore, RedisStore, redlockStore} {
		all = append(all, Benchmark{s, Serial, alone, nil}, Benchmark{s, parallel, alone, nil})
	}
	all = append(all,
		versus(postgresStore, Serial, "bare PostgreSQL", 0.9),
		Benchmark{postgresStore, parallel, contestants.Libraries("Holdfast", "pg_advisory_lock"), []Target{shown("rate", "pg_advisory_lock")}},
		Benchmark{postgresStore, sqlRenewal(openPostgresMeter), alone, renewing},
		versus(mysqlStore, Serial, "bare MySQL", 0.9),
		versus(mysqlStore, parallel, "bare MySQL", 2),
		Benchmark{mysqlStore, sqlRenewal(openMySQLMeter), alone, renewing},
		versus(zookeeperStore, Serial, "zk.Lock", 1),
		versus(zookeeperStore, parallel, "zk.Lock", 1),
		versus(zookeeperStore, contended(8, 1), "zk.Lock", 1),
		versus(etcdStore, Serial, "concurrency.Mutex", 1),
		versus(etcdStore, parallel, "concurrency.Mutex", 1),
		versus(etcdStore, contended(8, 1), "concurrency.Mutex", 1),
	)
	all = append(all, AdvisoryBenchmarks()...)
	for _, s := range []Store{kubernetesStore, s3Store, mongoStore} {
		many := Benchmark{s, parallel, alone, nil}
		if s.Name == mongoStore.Name {
			many = versus(s, parallel, "bare MongoDB", 0.85)
		}
		all = append(all, Benchmark{s, Serial, alone, nil}, many, Benchmark{s, conditionalWrites, alone, writeTargets(s)})
	}
	for _, s := range ComparedStores {
		// Waiters on some stores poll, so all stores get the same wide range of waits.
		b := Benchmark{s, handOff(250 * time.Millisecond), alone, nil}
		if s.Name == mysqlStore.Name {
			b.Contestants = append(contestants.Libraries("Holdfast"), contestants.Contestant{Name: "PostgreSQL", Library: "Holdfast", Store: postgresStore.Name})
			b.Targets = []Target{AtMost("p50", 2, "PostgreSQL")}
		}
		all = append(all, b, Benchmark{s, takeOver, alone, nil})
	}
	return append(all, pairedBenchmarks(postgresStore)...)
}

// AdvisoryBenchmarks compares PostgreSQL with its advisory locks, over a network.
func AdvisoryBenchmarks() []Benchmark {
	const advisory = "pg_advisory_lock"
	both := contestants.Libraries("Holdfast", advisory)
	return []Benchmark{
		{postgresNear, Serial, both, nil},
		{postgresNear, parallel, both, []Target{AtLeast("rate", 1, advisory)}},
		{postgresNear, Lists[2], both, nil},
		{postgresNear, Singles[0], both, nil},
		{postgresNear, Turns[1], both, nil},
	}
}

// ComparedStores has the rows of the table of stores.
var ComparedStores = []Store{
	sqliteStore, RedisStore, redlockStore, postgresStore, mysqlStore, zookeeperStore, etcdStore, kubernetesStore, s3Store, mongoStore,
}
