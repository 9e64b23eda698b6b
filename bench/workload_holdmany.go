package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

func holdManyWorkload() workload {
	return workload{
		name: "W5", title: "10,000 held locks, TTL 6 s, renewed every 2 s", baseline: "bare-batch", ratio: "cpu",
		columns: []column{
			{"cpu", "client CPU %"},
			{"sent", "commands/s"},
			{"reads", "socket reads/s"},
			{"server", "server CPU %"},
			{"goroutines", "added goroutines"},
			{"connections", "connections"},
			{"rss", "added RSS MiB"},
			{"lost", "lost"},
			{"stuck", "stuck"},
		},
		measure: measureHoldMany,
	}
}

func measureHoldMany(ctx context.Context, t *trial) (values, error) {
	l, m, err := t.open(ctx, t.Lease)
	if err != nil {
		return nil, err
	}
	interval := t.Lease / 3
	idle, err := m.read()
	if err != nil {
		return nil, err
	}
	unlocks := make([]func() error, t.Held)
	if err := forEachParallel(t.Held, t.For+4*t.Grace, func(i int) (err error) {
		unlocks[i], err = lockAndRenew(ctx, l, fmt.Sprintf("bench:%d", i), interval)
		return err
	}); err != nil {
		return values{"stuck": 1}, fmt.Errorf("lock: %w", err)
	}
	time.Sleep(interval) // renew every lock once to reach a steady state
	before, err := m.read()
	if err != nil {
		return nil, err
	}
	time.Sleep((t.For + interval - 1) / interval * interval) // whole intervals, so all locks count equally
	after, err := m.read()
	if err != nil {
		return nil, err
	}
	var lost atomic.Int32
	err = forEachParallel(t.Held, 4*t.Grace, func(i int) error {
		if err := unlocks[i](); err != nil {
			lost.Add(1)
		}
		return nil
	})
	u := after.since(before)
	v := values{
		"cpu": u.percent(u.cpu), "sent": u.rate(u.sent), "reads": u.rate(u.reads), "server": u.percent(u.server),
		"goroutines": after.goroutines - idle.goroutines, "connections": after.connections,
		"rss": after.rss - idle.rss, "lost": float64(lost.Load()), "stuck": 0,
	}
	if err != nil {
		v["stuck"] = 1
		return v, fmt.Errorf("unlock: %w", err)
	}
	return v, nil
}

func lockAndRenew(ctx context.Context, l locker, name string, interval time.Duration) (func() error, error) {
	if k, ok := l.(manualRenewer); ok {
		return k.LockAndRenew(ctx, name, interval)
	}
	return l.Lock(ctx, name)
}

// forEachParallel calls f for 0 to n-1 from 64 goroutines. It returns the first error,
// or errStuck after limit.
func forEachParallel(n int, limit time.Duration, f func(int) error) error {
	var (
		next    atomic.Int64
		workers sync.WaitGroup
	)
	failed := make(chan error, 64)
	for range cap(failed) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if err := f(i); err != nil {
					failed <- err
					return
				}
			}
		})
	}
	if !within(limit, workers.Wait) {
		return errStuck
	}
	select {
	case err := <-failed:
		return err
	default:
		return nil
	}
}
