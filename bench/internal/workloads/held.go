package workloads

import (
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

const (
	renewalTTL      = 6 * time.Second
	renewalInterval = renewalTTL / 3
	renewalPeriods  = 2 // the intervals that are measured
)

// connect makes a client open its connections, whose buffers are no cost of a lock.
var connect = contestants.Request{Op: contestants.OpUse, N: 128}

// renewal measures what it costs to keep many locks on Redis.
var renewal = Workload{
	Name: "renewal", Title: "renewal of many locks", once: true,
	Columns: []Column{
		{"cpu", "Client CPU, %"}, {"server", "Server CPU, %"}, {"scripts", "Script calls/s"}, {"goroutines", "Added goroutines"}, {"bytes", "Bytes per lock"},
	},
	measure: func(t *trial) Values {
		return whileRenewing(t, func(w *worker) Values {
			const d = renewalPeriods * renewalInterval
			before, client, after := t.redisUsage(), w.call(contestants.Request{Op: contestants.OpIdle, Duration: d}), t.redisUsage()
			return Values{
				"cpu":     100 * client.CPU.Seconds() / d.Seconds(),
				"server":  100 * (after.cpu - before.cpu).Seconds() / d.Seconds(),
				"scripts": (after.scripts - before.scripts) / d.Seconds(),
			}
		})
	},
}

// sqlRenewal is renewal on a SQL server.
func sqlRenewal(openMeter func(*trial) sqlMeter) Workload {
	w := renewal
	w.Columns = []Column{{"statements", "statements to renew 500 locks"}, {"connections", "connections"}, {"bytes", "bytes per lock"}}
	w.measure = func(t *trial) Values {
		read := openMeter(t)
		return whileRenewing(t, func(*worker) Values {
			first, v := read(), Values{}
			for end := time.Now().Add(renewalPeriods * renewalInterval); time.Now().Before(end); {
				t.sleep(min(100*time.Millisecond, time.Until(end)))
				u := read()
				v["statements"] = float64(500*(u.statements-first.statements)) / float64(renewalPeriods*t.live)
				v["connections"] = max(v["connections"], float64(u.connections))
			}
			return v
		})
	}
	return w
}

// whileRenewing calls measure while a worker holds many locks, and adds their memory to
// the result. It fails if a lock was lost.
func whileRenewing(t *trial, measure func(*worker) Values) Values {
	w := t.startWorker(renewalTTL)
	w.call(connect)
	before, began := w.call(contestants.Request{Op: contestants.OpMemory}), time.Now()
	w.call(contestants.Request{Op: contestants.OpLock, N: t.live})
	// Begin in the pause after the first renewals, so that the period splits no burst.
	t.sleep(renewalInterval + max(0, renewalInterval-time.Since(began))/2)
	v := measure(w)
	after := w.call(contestants.Request{Op: contestants.OpMemory})
	v["goroutines"], v["bytes"] = after.Goroutines-before.Goroutines, growth(before, after)/float64(t.live)
	w.call(contestants.Request{Op: contestants.OpUnlockAll, N: 64})
	return v
}

func growth(before, after contestants.Reply) float64 {
	return after.Heap + after.Stacks - before.Heap - before.Stacks
}

// memory measures one process that holds many names, and one that waits for them.
var memory = Workload{
	Name: "memory", Title: "memory", once: true,
	Columns: []Column{
		{"held", "bytes per held lock"},
		{"awaited", "bytes per awaited name"},
		{"stacks", "the same with the growth of the caller's stack"},
		{"goroutines", "goroutines added by waiting"},
	},
	measure: func(t *trial) Values {
		holder, waiter, n := t.startWorker(defaultTTL), t.startWorker(defaultTTL), t.contestant.Size
		holder.call(connect)
		waiter.call(connect)

		empty := holder.call(contestants.Request{Op: contestants.OpMemory})
		holder.call(contestants.Request{Op: contestants.OpLock, N: n})
		waiter.call(contestants.Request{Op: contestants.OpPrepare, N: n})
		before := waiter.call(contestants.Request{Op: contestants.OpMemory})
		waiter.call(contestants.Request{Op: contestants.OpAwait})
		t.awaitWaiters(n, 1)
		holding, after := holder.call(contestants.Request{Op: contestants.OpMemory}), waiter.call(contestants.Request{Op: contestants.OpMemory})

		// The runtime has only a total for stacks, so the library's get the mean size.
		added := max(0, after.Goroutines-before.Goroutines)
		return Values{
			"held":       growth(empty, holding) / float64(n),
			"awaited":    (after.Heap - before.Heap + added*after.Stacks/after.Goroutines) / float64(n),
			"stacks":     growth(before, after) / float64(n),
			"goroutines": added,
		}
	},
}

// unlockAll measures the unlocking of many held locks.
var unlockAll = Workload{
	Name: "unlock", Title: "many held locks", once: true,
	Columns: []Column{{"cpu", "CPU to unlock all, s"}, {"lock", "CPU to lock all, s"}},
	measure: func(t *trial) Values {
		w := t.startWorker(defaultTTL)
		locked, unlocked := w.call(contestants.Request{Op: contestants.OpLock, N: t.contestant.Size}), w.call(contestants.Request{Op: contestants.OpUnlockAll, N: 16})
		return Values{"cpu": unlocked.CPU.Seconds(), "lock": locked.CPU.Seconds()}
	},
}
