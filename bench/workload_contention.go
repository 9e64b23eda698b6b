package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

func contentionWorkload() workload {
	return workload{
		name: "W6", title: "1,000 goroutines wait for one lock, then each holds it for 1 ms", baseline: "bare-pubsub", ratio: "drain",
		columns: []column{
			{"drain", "drain time s"},
			{"sent", "commands/s while waiting"},
			{"cpu", "client CPU % while waiting"},
			{"server", "server CPU % while waiting"},
			{"goroutines", "added goroutines"},
			{"connections", "connections"},
			{"rss", "added RSS MiB"},
			{"drainSent", "commands per lock while draining"},
			{"overlaps", "overlaps"},
			{"stuck", "stuck"},
		},
		measure: measureContention,
	}
}

func measureContention(ctx context.Context, t *trial) (values, error) {
	l, m, err := t.open(ctx, longTTL)
	if err != nil {
		return nil, err
	}
	idle, err := m.read()
	if err != nil {
		return nil, err
	}
	unlock, err := l.Lock(ctx, contendedLock)
	if err != nil {
		return nil, err
	}
	q := startContenders(ctx, l, t.Waiters)
	time.Sleep(t.For / 3) // let all goroutines block
	before, err := m.read()
	if err != nil {
		return nil, err
	}
	time.Sleep(t.For)
	after, err := m.read()
	if err != nil {
		return nil, err
	}
	if err := unlock(); err != nil {
		return nil, err
	}
	drained := within(6*t.Grace, q.workers.Wait)
	served, err := m.read()
	if err != nil {
		return nil, err
	}
	u, d := after.since(before), served.since(after)
	n := float64(q.served.Load())
	v := values{
		"sent": u.rate(u.sent), "cpu": u.percent(u.cpu), "server": u.percent(u.server),
		"goroutines": after.goroutines - idle.goroutines, "connections": after.connections, "rss": after.rss - idle.rss,
		"drainSent": d.sent / max(n, 1), "overlaps": float64(q.overlaps.Load()), "stuck": float64(t.Waiters) - n,
	}
	if !drained {
		return v, fmt.Errorf("%.0f of %d waiters did not acquire the lock within %v: %w", v["stuck"], t.Waiters, 6*t.Grace, errStuck)
	}
	v["drain"] = d.elapsed.Seconds()
	return v, q.failure()
}

const contendedLock = "bench:crowded"

// contenders is a set of goroutines that each acquire the same lock once.
type contenders struct {
	workers          sync.WaitGroup
	inside           atomic.Int32
	served, overlaps atomic.Int32
	failed           chan error
}

func startContenders(ctx context.Context, l locker, n int) *contenders {
	q := &contenders{failed: make(chan error, n)}
	for range n {
		q.workers.Go(func() {
			if err := q.lockOnce(ctx, l); err != nil {
				q.failed <- err
			}
		})
	}
	return q
}

func (q *contenders) lockOnce(ctx context.Context, l locker) error {
	unlock, err := l.Lock(ctx, contendedLock)
	if err != nil {
		return err
	}
	if q.inside.Add(1) > 1 {
		q.overlaps.Add(1)
	}
	time.Sleep(time.Millisecond)
	q.inside.Add(-1)
	q.served.Add(1)
	return unlock()
}

func (q *contenders) failure() error {
	select {
	case err := <-q.failed:
		return err
	default:
		return nil
	}
}
