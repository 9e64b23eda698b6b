// Package reports turns measurements into tables and verdicts, and writes them into the docs.
package reports

import "github.com/holdfast-go/holdfast/bench/internal/workloads"

// A Suite is the benchmarks of one run, and the sections of the docs that show them.
type Suite struct {
	Benchmarks []workloads.Benchmark
	sections   []section
}

// LibrarySuite returns the suite of a plain run.
func LibrarySuite(s workloads.Sizes) Suite {
	return Suite{
		workloads.LibraryBenchmarks(s),
		[]section{
			{page: performancePage, name: "libraries", render: librariesSection(workloads.RedisNear)},
			{page: benchPage, name: "distant", render: librariesSection(workloads.RedisFar)},
			{page: benchPage, name: "loopback", render: librariesSection(workloads.RedisStore)},
			{page: performancePage, name: "multi", render: listsSection},
			{page: benchPage, name: "shared", render: sharedSection},
			{page: benchPage, name: "renewal", render: renewalSection},
			{page: benchPage, name: "targets", render: targetsSection},
		},
	}
}

// TurnSuite returns the suite of -turns.
func TurnSuite() Suite {
	return Suite{workloads.TurnBenchmarks(), []section{
		{page: performancePage, name: "turns", render: turnsSection(workloads.RedisFar, workloads.Turns...)},
		{page: benchPage, name: "loopback turns", render: turnsSection(workloads.RedisStore, workloads.Turns...)},
		{page: performancePage, name: "singles", render: singlesSection},
		{page: performancePage, name: "sale", render: turnsSection(workloads.RedisNear, workloads.Sale)},
		{page: benchPage, name: "work", render: workSection},
		{page: benchPage, name: "turn targets", render: targetsSection},
	}}
}

// StoreSuite returns the suite of -stores.
func StoreSuite() Suite {
	return Suite{workloads.StoreBenchmarks(), []section{
		{page: benchPage, name: "store targets", render: targetsSection},
		{page: performancePage, name: "comparison", render: storesSection},
		{page: performancePage, name: "advisory", render: advisorySection},
	}}
}

// SentinelSuite returns the suite of -sentinel.
func SentinelSuite() Suite {
	return Suite{workloads.SentinelBenchmarks(), []section{{page: benchPage, name: "sentinel targets", render: targetsSection}}}
}
