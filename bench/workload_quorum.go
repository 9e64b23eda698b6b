package main

import "context"

// These workloads repeat W1 and W2 on a quorum of five servers, with all up or with
// two down. Server statistics come from the first server, which is always up.

func quorumSerialWorkload() workload {
	w := uncontendedWorkload("W7", "uncontended lock and unlock on a quorum of five, one goroutine", 1)
	return w.onQuorum()
}

func quorumKilledWorkload() workload {
	w := uncontendedWorkload("W8", "W7 with two servers killed", 1)
	w.dead = 2
	return w.onQuorum().againstHealthyQuorum()
}

func quorumStoppedWorkload() workload {
	w := uncontendedWorkload("W9", "W7 with two servers stopped (they accept connections but do not reply)", 1)
	w.stopped = 2
	return w.onQuorum().againstHealthyQuorum()
}

func quorumParallelWorkload() workload {
	const goroutines = 64
	w := uncontendedWorkload("W10", "uncontended lock and unlock on a quorum of five, 64 goroutines", goroutines)
	w.measure = func(ctx context.Context, t *trial) (values, error) {
		t.Cycles /= goroutines // the full count per goroutine would take too long on five servers
		return measureCycles(ctx, t, goroutines)
	}
	return w.onQuorum()
}

func (w workload) onQuorum() workload {
	w.servers, w.baseline = 5, "redsync-quorum"
	return w
}

// againstHealthyQuorum makes Holdfast with all servers up the baseline, which shows
// the cost of waiting for a failed server.
func (w workload) againstHealthyQuorum() workload {
	w.baseline = "holdfast-whole"
	return w
}
