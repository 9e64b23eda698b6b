package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var (
	serial   = uncontended("serial", "1 goroutine", request{N: 1})
	parallel = uncontended("parallel", "64 goroutines, distinct names", request{N: 64})
	crowd    = uncontended("crowd", "512 goroutines, distinct names", request{N: 512})
	random   = uncontended("random", "16 callers at random times", request{N: 16, Pause: 5 * time.Millisecond})
)

var costColumns = []column{
	{"cpu", "client CPU per cycle, µs"}, {"server", "server CPU per cycle, µs"}, {"scripts", "script calls per cycle"}, {"allocs", "allocations per cycle"},
}

// uncontended locks and unlocks with one name for each goroutine.
func uncontended(name, title string, r request) workload {
	return workload{
		name: name, title: title,
		columns: append([]column{{"rate", "cycles/s"}, {"p50", "median cycle, µs"}, {"p99", "p99 cycle, µs"}}, costColumns...),
		warmUp:  func(t *trial) { t.warmUp(1, r) },
		measure: func(t *trial) values {
			total, v := t.cycle(r, t.duration)
			v["p50"], v["p99"] = micros(quantile(total.Samples, 0.5)), micros(quantile(total.Samples, 0.99))
			return v
		},
	}
}

// scaling is like parallel, with as many goroutines as the contestant's size.
var scaling = workload{
	name: "scaling", title: "more goroutines, distinct names", columns: costColumns,
	warmUp: func(t *trial) { t.warmUp(1, request{N: t.contestant.size}) },
	measure: func(t *trial) values {
		_, v := t.cycle(request{N: t.contestant.size}, t.duration)
		return v
	},
}

// contended locks and unlocks one name from several processes.
func contended(processes, goroutines int) workload {
	return workload{
		name: "contended", title: fmt.Sprintf("one name, %d processes × %d", processes, goroutines),
		columns: append([]column{
			{"rate", "grants/s"},
			{"p99", "p99 wait, ms"},
			{"longest", "longest wait, ms"},
			{"share", "fewest grants of a goroutine ÷ mean"},
			{"stuck", "calls that never got the lock"},
		}, costColumns...),
		warmUp: func(t *trial) { t.warmUp(processes, t.oneName(goroutines)) },
		measure: func(t *trial) values {
			total, v := t.cycle(t.oneName(goroutines), t.duration)
			grants := 0.0
			for _, n := range total.Grants {
				grants += float64(n)
			}
			v["rate"] = grants / t.duration.Seconds() // the lock is often free while the last waiters poll
			v["stuck"] = float64(total.Stuck)
			v["share"] = float64(slices.Min(total.Grants)*len(total.Grants)) / max(grants, 1)
			v["p99"], v["longest"] = millis(quantile(total.Samples, 0.99)), millis(slices.Max(total.Samples))
			return v
		},
	}
}

func (t *trial) oneName(goroutines int) request {
	file := filepath.Join(t.TempDir(), "holders")
	t.check(os.WriteFile(file, make([]byte, 4), 0o600))
	return request{N: goroutines, Shared: file}
}

// warmUp starts workers and runs cycles that are not counted.
func (t *trial) warmUp(workers int, r request) {
	for range workers {
		t.startWorker(defaultTTL)
	}
	d := t.duration / 2
	switch {
	case t.contestant.library == redisson:
		d = t.jvmWarmUp()
	case t.benchmark.store.jit:
		d = t.jit / 5
	}
	// The end of a loop makes a JVM discard compiled code, so that must be warmed up too.
	for end := time.Now().Add(d); time.Now().Before(end); {
		t.cycle(r, t.duration/2)
	}
}

// cycle runs opCycle in all workers at once. It returns the sum of their replies, with the
// rate and the costs. It fails if two goroutines held a lock at once. A stuck call
// fails only Holdfast, because another library is still needed as a yardstick.
func (t *trial) cycle(r request, d time.Duration) (total reply, v values) {
	before := t.redisUsage()
	r.Op, r.At, r.Duration = opCycle, time.Now().Add(5*time.Millisecond).UnixNano(), d
	for _, w := range t.workers {
		w.send(r)
	}
	for _, w := range t.workers {
		one := w.receive()
		if one.Overlaps > 0 {
			t.Fatalf("the lock had two holders %d times", one.Overlaps)
		}
		if total.Stuck += one.Stuck; one.Stuck > 0 && strings.HasPrefix(t.contestant.library, "Holdfast") {
			t.Fatalf("%d calls never got the lock", one.Stuck)
		}
		total.Samples, total.Grants = append(total.Samples, one.Samples...), append(total.Grants, one.Grants...)
		total.CPU, total.Allocs, total.At = total.CPU+one.CPU, total.Allocs+one.Allocs, max(total.At, one.At)
	}
	n := float64(len(total.Samples))
	v = values{"rate": n / time.Duration(total.At-r.At).Seconds(), "cpu": micros(total.CPU) / n}
	if total.Allocs > 0 {
		v["allocs"] = total.Allocs / n
	}
	if after := t.redisUsage(); t.onRedis() {
		v["server"], v["scripts"] = micros(after.cpu-before.cpu)/n, (after.scripts-before.scripts)/n
	}
	return total, v
}
