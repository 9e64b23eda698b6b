package workloads

// A sqlMeter reads a SQL server's statistics, less the meter's own share.
type sqlMeter func() sqlUsage

type sqlUsage struct {
	statements  int // cumulative
	connections int
}
