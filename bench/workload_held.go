package main

import "time"

const (
	renewalTTL      = 6 * time.Second
	renewalInterval = renewalTTL / 3
	renewalPeriods  = 2 // the intervals that are measured
)

// connect makes a client open its connections, whose buffers are no cost of a lock.
var connect = request{Op: opUse, N: 128}

// renewal measures what it costs to keep many locks on Redis.
var renewal = workload{
	name: "renewal", title: "renewal of many locks", once: true,
	columns: []column{
		{"cpu", "Client CPU, %"}, {"server", "Server CPU, %"}, {"scripts", "Script calls/s"}, {"goroutines", "Added goroutines"}, {"bytes", "Bytes per lock"},
	},
	measure: func(t *trial) values {
		return whileRenewing(t, func(w *worker) values {
			const d = renewalPeriods * renewalInterval
			before, client, after := t.redisUsage(), w.call(request{Op: opIdle, Duration: d}), t.redisUsage()
			return values{
				"cpu":     100 * client.CPU.Seconds() / d.Seconds(),
				"server":  100 * (after.cpu - before.cpu).Seconds() / d.Seconds(),
				"scripts": (after.scripts - before.scripts) / d.Seconds(),
			}
		})
	},
}

// sqlRenewal is renewal on a SQL server.
func sqlRenewal(openMeter func(*trial) sqlMeter) workload {
	w := renewal
	w.columns = []column{{"statements", "statements to renew 500 locks"}, {"connections", "connections"}, {"bytes", "bytes per lock"}}
	w.measure = func(t *trial) values {
		read := openMeter(t)
		return whileRenewing(t, func(*worker) values {
			first, v := read(), values{}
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
func whileRenewing(t *trial, measure func(*worker) values) values {
	w := t.startWorker(renewalTTL)
	w.call(connect)
	before, began := w.call(request{Op: opMemory}), time.Now()
	w.call(request{Op: opLock, N: t.live})
	// Begin in the pause after the first renewals, so that the period splits no burst.
	t.sleep(renewalInterval + max(0, renewalInterval-time.Since(began))/2)
	v := measure(w)
	after := w.call(request{Op: opMemory})
	v["goroutines"], v["bytes"] = after.Goroutines-before.Goroutines, growth(before, after)/float64(t.live)
	w.call(request{Op: opUnlockAll, N: 64})
	return v
}

func growth(before, after reply) float64 {
	return after.Heap + after.Stacks - before.Heap - before.Stacks
}

// memory measures one process that holds many names, and one that waits for them.
var memory = workload{
	name: "memory", title: "memory", once: true,
	columns: []column{
		{"held", "bytes per held lock"},
		{"awaited", "bytes per awaited name"},
		{"stacks", "the same with the growth of the caller's stack"},
		{"goroutines", "goroutines added by waiting"},
	},
	measure: func(t *trial) values {
		holder, waiter, n := t.startWorker(defaultTTL), t.startWorker(defaultTTL), t.contestant.size
		holder.call(connect)
		waiter.call(connect)

		empty := holder.call(request{Op: opMemory})
		holder.call(request{Op: opLock, N: n})
		waiter.call(request{Op: opPrepare, N: n})
		before := waiter.call(request{Op: opMemory})
		waiter.call(request{Op: opAwait})
		t.awaitWaiters(n, 1)
		holding, after := holder.call(request{Op: opMemory}), waiter.call(request{Op: opMemory})

		// The runtime has only a total for stacks, so the library's get the mean size.
		added := max(0, after.Goroutines-before.Goroutines)
		return values{
			"held":       growth(empty, holding) / float64(n),
			"awaited":    (after.Heap - before.Heap + added*after.Stacks/after.Goroutines) / float64(n),
			"stacks":     growth(before, after) / float64(n),
			"goroutines": added,
		}
	},
}

// unlockAll measures the unlocking of many held locks.
var unlockAll = workload{
	name: "unlock", title: "many held locks", once: true,
	columns: []column{{"cpu", "CPU to unlock all, s"}, {"lock", "CPU to lock all, s"}},
	measure: func(t *trial) values {
		w := t.startWorker(defaultTTL)
		locked, unlocked := w.call(request{Op: opLock, N: t.contestant.size}), w.call(request{Op: opUnlockAll, N: 16})
		return values{"cpu": unlocked.CPU.Seconds(), "lock": locked.CPU.Seconds()}
	},
}
