package main

import (
	"math/rand/v2"
	"time"
)

var handOffColumns = []column{{"p50", "median hand-off, µs"}, {"cpu", "client CPU per hand-off, µs"}}

// handOff measures the time from the call of unlock until another process has the lock.
// The jitter puts the call at a random point of a polling waiter's interval.
func handOff(jitter time.Duration) workload {
	return workload{
		name: "handoff", title: "unlock to a waiting process", columns: handOffColumns,
		warmUp: func(t *trial) { t.warmUp(2, t.oneName(1)) },
		measure: func(t *trial) values {
			h := handOffs{holder: t.workers[0], waiter: t.workers[1]}
			queueing := 5*time.Millisecond + 8*t.benchmark.store.delay // a waiter may need four round trips
			for end := time.Now().Add(t.duration); len(h.samples) == 0 || time.Now().Before(end); {
				h.queue(1)
				h.pass(0, queueing+rand.N(jitter))
			}
			return h.values()
		},
	}
}

// awaited measures hand-offs to a process that waits for many names.
var awaited = workload{
	name: "awaited", title: "many awaited names", columns: handOffColumns,
	measure: func(t *trial) values {
		h, n := handOffs{holder: t.startWorker(defaultTTL), waiter: t.startWorker(defaultTTL)}, t.contestant.size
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
	h.holder.call(request{Op: opLock, N: n})
	h.waiter.call(request{Op: opPrepare, N: n})
	h.waiter.call(request{Op: opAwait})
}

func (h *handOffs) pass(name int, after time.Duration) {
	h.waiter.send(request{Op: opGranted})
	unlocked := h.holder.call(request{Op: opUnlock, First: name, Duration: after})
	locked := h.waiter.receive()
	if locked.Name != name || locked.At < unlocked.At {
		h.waiter.t.Fatal("the waiter acquired a lock that was still held")
	}
	h.samples = append(h.samples, time.Duration(locked.At-unlocked.At))
	h.cpu += unlocked.CPU + locked.CPU
}

func (h *handOffs) values() values {
	return values{"p50": micros(quantile(h.samples, 0.5)), "cpu": micros(h.cpu) / float64(len(h.samples))}
}
