package main

import (
	"slices"
	"time"
)

// A suite is the benchmarks of one run, and the sections of the docs that show them.
type suite struct {
	benchmarks []benchmark
	sections   []section
}

// librarySuite compares Holdfast with other Redis libraries, and with itself at other sizes
// and versions.
func librarySuite(s sizes) suite {
	return suite{
		slices.Concat(peerBenchmarks(), sharedBenchmarks(), growthBenchmarks(s), quorumBenchmarks(), releaseBenchmarks()),
		[]section{
			{page: performancePage, name: "libraries", render: librariesSection(redisNear), chart: performanceChart},
			{page: performancePage, name: "distant", render: librariesSection(redisFar)},
			{page: performancePage, name: "loopback", render: librariesSection(redisStore)},
			{page: performancePage, name: "shared", render: sharedSection},
			{page: performancePage, name: "renewal", render: renewalSection},
			{page: performancePage, name: "quorum", render: quorumSection},
			{page: benchPage, name: "targets", render: targetsSection},
		},
	}
}

var (
	peers    = []string{"redislock", "redsync", "rueidislock", redisson}
	networks = []store{redisStore, redisNear, redisFar}
)

var peerTargets = map[string][]target{
	"redis/serial":        {atMost("p50", 1.3, peers...), atMost("allocs", 45)},
	"redis/parallel":      {atLeast("rate", 1.15, peers...)},
	"redis/contended":     {atLeast("rate", 6, peers...), below("p99", 1, peers...), atLeast("share", 0.5)},
	"redis/handoff":       {atMost("p50", 1.5, peers...)},
	"redis/crowd":         {atLeast("rate", 1.15, peers...)},
	"redis-0.25ms/random": {atMost("p50", 1.1, peers...), atMost("p99", 1.3, peers...)},
	"redis-1ms/serial":    {atMost("p50", 1.05, peers...)},
	"redis-1ms/parallel":  {atLeast("rate", 1, peers...)},
	"redis-1ms/crowd":     {atLeast("rate", 1.1, peers...)},
	"redis-1ms/random":    {atMost("p50", 1.05, peers...)},
	"redis-1ms/contended": {atLeast("rate", 15, peers...)},
	"redis-1ms/handoff":   {atMost("p50", 1.05, peers...)},
}

func peerBenchmarks() []benchmark {
	sizes := holdfastAt("goroutines", 512, 64)
	all := []benchmark{
		{redisStore, renewal, libraries("Holdfast", "redislock", "redsync", "rueidislock"), nil},
		{redisStore, metricsCost, libraries("Holdfast"), []target{atMost("ratio", 1.05), {key: "control"}}},
		{redisStore, scaling, sizes, []target{atMost("cpu", 1.15, sizes[1].name)}},
	}
	for _, s := range networks {
		versusPeers := func(w workload, own ...string) benchmark {
			b := benchmark{store: s, workload: w, contestants: libraries(append(own, peers...)...)}
			b.targets = peerTargets[b.id()]
			return b
		}
		all = append(all,
			benchmark{s, ping, libraries("PING"), nil},
			versusPeers(parallel, "Holdfast"),
			versusPeers(crowd, "Holdfast"),
			versusPeers(serial, "Holdfast"),
			versusPeers(random, "Holdfast"),
			versusPeers(contended(2, 16), "Holdfast", "Holdfast 5 s", "Holdfast NoHandoff"),
			versusPeers(handOff(2*retryDelay), "Holdfast", "Holdfast 5 s"),
		)
	}
	return all
}

func sharedBenchmarks() (all []benchmark) {
	both := libraries("Holdfast", redisson)
	for _, k := range []sharedKind{readLocks, permits} {
		holders := holdfastAt(k.holders, 1000, 100)
		all = append(all,
			benchmark{redisStore, k.parallel(), both, []target{atLeast("rate", 3, redisson)}},
			benchmark{redisStore, k.oneName(), both, []target{atLeast("rate", 3, redisson)}},
			benchmark{redisStore, k.amongHolders(), holders, []target{atMost("p50", 2, holders[1].name), atMost("scripts", 2)}},
		)
	}
	return all
}

func growthBenchmarks(s sizes) []benchmark {
	var (
		jobs = holdfastAt("processes", s.processes, s.processes/4)
		used = holdfastAt("names", s.many, 10*s.many)
		held = holdfastAt("names", s.many, s.many/10)
		live = holdfastAt("names", s.live, s.live/10)

		perJob  = []target{atMost("requests", 6), {key: "all"}, atMost("cpu", 5, jobs[1].name)}
		perName = []target{atMost("held", 1500), atMost("awaited", 4000), {key: "stacks"}}
		left    = []target{below("left", 2), below("left", 2).of(1)}
	)
	return []benchmark{
		{redisStore, redisProcesses, jobs, perJob},
		{redisStore, leftover, used, left},
		{redisStore, memory, live[:1], perName},
		{sqliteStore, sqliteProcesses, jobs, perJob},
		{sqliteStore, leftover, used[:1], left[:1]},
		{sqliteStore, memory, live[:1], perName},
		{sqliteStore, unlockAll, held, []target{atMost("cpu", 12, held[1].name)}},
		{sqliteStore, awaited, live, []target{atMost("p50", 1.5, live[1].name), atMost("cpu", 1.5, live[1].name)}},
	}
}

func quorumBenchmarks() []benchmark {
	both, once := libraries("Holdfast", "redsync"), serial
	once.once = true // with a fault, one cycle of redsync takes seconds
	return []benchmark{
		{redlockStore, serial, both, nil},
		{redlockStore, parallel, both, []target{atLeast("rate", 2.5, "redsync")}},
		{redlockDistant, serial, both, []target{atLeast("rate", 1, "redsync")}},
		{redlockKilled, once, both, nil},
		{redlockFrozen, once, both, nil},
	}
}

func releaseBenchmarks() []benchmark {
	both := append(libraries("Holdfast"), release)
	return []benchmark{
		{sqliteStore, parallel, both, []target{atLeast("rate", 3, release.name)}},
		{sqliteStore, idleRun, both, []target{shown("p50", release.name), {key: "p50"}}},
		{sqliteStore, busyRun, both, []target{atMost("p50", 2, release.name), atMost("mean", 2, release.name)}},
		{toolchain, coldBuild, both, []target{shown("cpu", release.name), {key: "time"}}},
	}
}

// storeSuite compares the stores with each other, and each with the usual way to lock on
// its server.
func storeSuite() suite {
	alone := libraries("Holdfast")
	versus := func(s store, w workload, baseline string, ratio float64) benchmark {
		return benchmark{s, w, libraries("Holdfast", baseline), []target{atLeast("rate", ratio, baseline)}}
	}
	renewing := []target{atMost("statements", 1), atMost("connections", 4), atMost("bytes", 1500)}
	var all []benchmark
	for _, s := range []store{sqliteStore, redisStore, redlockStore} {
		all = append(all, benchmark{s, serial, alone, nil}, benchmark{s, parallel, alone, nil})
	}
	all = append(all,
		versus(postgresStore, serial, "bare PostgreSQL", 0.9),
		versus(postgresStore, parallel, "pg_advisory_lock", 1),
		benchmark{postgresStore, sqlRenewal(openPostgresMeter), alone, renewing},
		versus(mysqlStore, serial, "bare MySQL", 0.9),
		versus(mysqlStore, parallel, "bare MySQL", 2),
		benchmark{mysqlStore, sqlRenewal(openMySQLMeter), alone, renewing},
		versus(zookeeperStore, serial, "zk.Lock", 1),
		versus(zookeeperStore, parallel, "zk.Lock", 1),
		versus(zookeeperStore, contended(8, 1), "zk.Lock", 1),
		versus(etcdStore, serial, "concurrency.Mutex", 1),
		versus(etcdStore, parallel, "concurrency.Mutex", 1),
		versus(etcdStore, contended(8, 1), "concurrency.Mutex", 1),
	)
	for _, s := range []store{kubernetesStore, s3Store, mongoStore} {
		many := benchmark{s, parallel, alone, nil}
		if s.name == mongoStore.name {
			many = versus(s, parallel, "bare MongoDB", 0.85)
		}
		all = append(all, benchmark{s, serial, alone, nil}, many, benchmark{s, conditionalWrites, alone, writeTargets(s)})
	}
	for _, s := range comparedStores {
		// Waiters on some stores poll, so all stores get the same wide range of waits.
		b := benchmark{s, handOff(250 * time.Millisecond), alone, nil}
		if s.name == mysqlStore.name {
			b.contestants = append(libraries("Holdfast"), contestant{name: "PostgreSQL", library: "Holdfast", store: &postgresStore})
			b.targets = []target{atMost("p50", 2, "PostgreSQL")}
		}
		all = append(all, b, benchmark{s, takeOver, alone, nil})
	}
	return suite{all, []section{
		{page: performancePage, name: "yardsticks", render: yardsticksSection},
		{page: benchPage, name: "store targets", render: targetsSection},
		{page: storesPage, name: "comparison", render: storesSection},
	}}
}

var comparedStores = []store{
	sqliteStore, redisStore, redlockStore, postgresStore, mysqlStore, zookeeperStore, etcdStore, kubernetesStore, s3Store, mongoStore,
}
