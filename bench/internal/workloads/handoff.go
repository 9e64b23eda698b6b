package workloads

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

var handOffColumns = []Column{{"p50", "median hand-off, µs"}, {"cpu", "client CPU per hand-off, µs"}}

// handOff measures the time from the call of unlock until another process has the lock.
// The jitter puts the call at a random point of a polling waiter's interval.
func handOff(jitter time.Duration) Workload {
	return Workload{
		Name: "handoff", Title: "unlock to a waiting process", Columns: handOffColumns,
		warmUp: func(t *trial) { t.warmUp(2, t.oneName(1)) },
		measure: func(t *trial) Values {
			h := handOffs{holder: t.workers[0], waiter: t.workers[1]}
			queueing := 5*time.Millisecond + 8*t.benchmark.Store.Delay // a waiter may need four round trips
			for end := time.Now().Add(t.Duration); len(h.samples) == 0 || time.Now().Before(end); {
				h.queue(1)
				h.pass(0, queueing+rand.N(jitter))
			}
			return h.values()
		},
	}
}

// awaited measures hand-offs to a process that waits for many names.
var awaited = Workload{
	Name: "awaited", Title: "many awaited names", Columns: handOffColumns,
	measure: func(t *trial) Values {
		h, n := handOffs{holder: t.startWorker(defaultTTL), waiter: t.startWorker(defaultTTL)}, t.contestant.Size
		h.queue(n)
		t.awaitWaiters(n, 1)
		for _, name := range rand.Perm(n)[:min(n, 100)] {
			h.pass(name, time.Millisecond)
		}
		return h.values()
	},
}

type handOffs struct {
	holder, waiter *worker
	samples        []time.Duration
	cpu            time.Duration
}

// queue makes the holder lock n names, and the waiter wait for them.
func (h *handOffs) queue(n int) {
	h.holder.call(contestants.Request{Op: contestants.OpLock, N: n})
	h.waiter.call(contestants.Request{Op: contestants.OpPrepare, N: n})
	h.waiter.call(contestants.Request{Op: contestants.OpAwait})
}

func (h *handOffs) pass(name int, after time.Duration) {
	h.waiter.send(contestants.Request{Op: contestants.OpGranted})
	unlocked := h.holder.call(contestants.Request{Op: contestants.OpUnlock, First: name, Duration: after})
	locked := h.waiter.receive()
	if locked.Name != name || locked.At < unlocked.At {
		h.waiter.t.Fatal("the waiter acquired a lock that was still held")
	}
	h.samples = append(h.samples, time.Duration(locked.At-unlocked.At))
	h.cpu += unlocked.CPU + locked.CPU
}

func (h *handOffs) values() Values {
	return Values{"p50": Micros(Quantile(h.samples, 0.5)), "cpu": Micros(h.cpu) / float64(len(h.samples))}
}
