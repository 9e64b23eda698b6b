package workloads

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

var (
	Serial   = uncontended("serial", "1 goroutine", contestants.Request{N: 1})
	parallel = uncontended("parallel", "64 goroutines, distinct names", contestants.Request{N: 64})
	crowd    = uncontended("crowd", "512 goroutines, distinct names", contestants.Request{N: 512})
	random   = uncontended("random", "16 callers at random times", contestants.Request{N: 16, Pause: 5 * time.Millisecond})
)

// Lists lock and unlock several free names together.
var Lists = []Workload{
	uncontended("multi-10", "10 names", contestants.Request{N: 1, List: 10}),
	uncontended("multi-100", "100 names", contestants.Request{N: 1, List: 100}),
	uncontended("multi-1000", "1,000 names", contestants.Request{N: 1, List: 1000}),
}

var costColumns = []Column{
	{"cpu", "client CPU per cycle, µs"}, {"server", "server CPU per cycle, µs"}, {"scripts", "script calls per cycle"}, {"allocs", "allocations per cycle"},
}

// uncontended locks and unlocks with one name for each goroutine.
func uncontended(name, title string, r contestants.Request) Workload {
	return Workload{
		Name: name, Title: title,
		Columns: append([]Column{{"rate", "cycles/s"}, {"p50", "median cycle, µs"}, {"p99", "p99 cycle, µs"}}, costColumns...),
		warmUp:  func(t *trial) { t.warmUp(1, r) },
		measure: func(t *trial) Values {
			total, v := t.cycle(r, t.Duration)
			v["p50"], v["p99"] = Micros(Quantile(total.Samples, 0.5)), Micros(Quantile(total.Samples, 0.99))
			return v
		},
	}
}

// scaling is like parallel, with as many goroutines as the contestant's size.
var scaling = Workload{
	Name: "scaling", Title: "more goroutines, distinct names", Columns: costColumns,
	warmUp: func(t *trial) { t.warmUp(1, contestants.Request{N: t.contestant.Size}) },
	measure: func(t *trial) Values {
		_, v := t.cycle(contestants.Request{N: t.contestant.Size}, t.Duration)
		return v
	},
}

var waitColumns = []Column{
	{"p99", "p99 wait, ms"},
	{"longest", "longest wait, ms"},
	{"share", "fewest grants of a goroutine ÷ mean"},
	{"stuck", "calls that never got the lock"},
}

// contended locks and unlocks one name from several processes.
func contended(processes, goroutines int) Workload {
	return Workload{
		Name: "contended", Title: fmt.Sprintf("one name, held for 1 µs, %d processes × %d", processes, goroutines),
		Columns: slices.Concat([]Column{{"rate", "grants/s"}}, waitColumns, costColumns),
		warmUp:  func(t *trial) { t.warmUp(processes, t.oneName(goroutines)) },
		measure: func(t *trial) Values {
			_, v := t.contend(t.oneName(goroutines), t.Duration)
			return v
		},
	}
}

// contend is like cycle, for a request with one name. It adds the waitColumns.
func (t *trial) contend(r contestants.Request, d time.Duration) (contestants.Reply, Values) {
	total, v := t.cycle(r, d)
	grants := 0.0
	for _, n := range total.Grants {
		grants += float64(n)
	}
	v["rate"] = grants / d.Seconds() // the lock is often free while the last waiters poll
	v["stuck"] = float64(total.Stuck)
	v["share"] = float64(slices.Min(total.Grants)*len(total.Grants)) / max(grants, 1)
	v["p99"], v["longest"] = millis(Quantile(total.Samples, 0.99)), millis(slices.Max(total.Samples))
	return total, v
}

func (t *trial) oneName(goroutines int) contestants.Request {
	file := filepath.Join(t.TempDir(), "holders")
	t.check(os.WriteFile(file, make([]byte, 4), 0o600))
	return contestants.Request{N: goroutines, Shared: file}
}

// warmUp starts workers and runs cycles that are not counted.
func (t *trial) warmUp(workers int, r contestants.Request) {
	for range workers {
		t.startWorker(defaultTTL)
	}
	d := t.Duration / 2
	switch {
	case t.contestant.Library == contestants.Redisson:
		d = t.jvmWarmUp()
	case t.benchmark.Store.jit:
		d = t.jit / 5
	}
	// The end of a loop makes a JVM discard compiled code, so that must be warmed up too.
	for end := time.Now().Add(d); time.Now().Before(end); {
		t.cycle(r, t.Duration/2)
	}
}

// cycle runs OpCycle in all workers at once. It returns the sum of their replies, with the
// rate and the costs. It fails if two goroutines held a lock at once. A stuck call
// fails only Holdfast, because another library is still needed as a yardstick.
func (t *trial) cycle(r contestants.Request, d time.Duration) (total contestants.Reply, v Values) {
	before := t.redisUsage()
	r.Op, r.At, r.Duration = contestants.OpCycle, time.Now().Add(5*time.Millisecond).UnixNano(), d
	for _, w := range t.workers {
		w.send(r)
	}
	for _, w := range t.workers {
		one := w.receive()
		if one.Overlaps > 0 {
			t.Fatalf("the lock had two holders %d times", one.Overlaps)
		}
		if total.Stuck += one.Stuck; one.Stuck > 0 && strings.HasPrefix(t.contestant.Library, "Holdfast") {
			t.Fatalf("%d calls never got the lock", one.Stuck)
		}
		total.Samples, total.Grants = append(total.Samples, one.Samples...), append(total.Grants, one.Grants...)
		total.CPU, total.Allocs, total.At = total.CPU+one.CPU, total.Allocs+one.Allocs, max(total.At, one.At)
		total.Worked, total.Sold = total.Worked+one.Worked, total.Sold+one.Sold
	}
	n := float64(len(total.Samples))
	v = Values{"rate": n / time.Duration(total.At-r.At).Seconds(), "cpu": Micros(total.CPU) / n}
	if total.Allocs > 0 {
		v["allocs"] = total.Allocs / n
	}
	if after := t.redisUsage(); t.onRedis() {
		v["server"], v["scripts"] = Micros(after.cpu-before.cpu)/n, (after.scripts-before.scripts)/n
	}
	return total, v
}
