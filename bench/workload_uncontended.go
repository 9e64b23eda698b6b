package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

func serialWorkload() workload {
	return uncontendedWorkload("W1", "uncontended lock and unlock, one goroutine", 1)
}

func parallelWorkload() workload {
	return uncontendedWorkload("W2", "uncontended lock and unlock, 64 goroutines", 64)
}

// uncontendedWorkload measures lock and unlock cycles, with one lock per goroutine.
func uncontendedWorkload(name, title string, goroutines int) workload {
	return workload{
		name: name, title: title, baseline: "bare", ratio: "rate",
		columns: []column{
			{"rate", "cycles/s"},
			{"p50", "p50 µs"},
			{"p99", "p99 µs"},
			{"sent", "commands per cycle"},
			{"reads", "socket reads per cycle"},
			{"cpu", "client CPU µs per cycle"},
			{"server", "server CPU µs per cycle"},
			{"allocs", "allocations per cycle"},
			{"stuck", "stuck"},
		},
		measure: func(ctx context.Context, t *trial) (values, error) { return measureCycles(ctx, t, goroutines) },
	}
}

func measureCycles(ctx context.Context, t *trial, goroutines int) (values, error) {
	l, m, err := t.open(ctx, longTTL)
	if err != nil {
		return nil, err
	}
	return runCycles(ctx, t, l, m, goroutines)
}

// warmUp runs cycles that are not counted. With t.WarmUp, the time begins after each
// goroutine's first cycle, which may have to create tables and connections.
func warmUp(ctx context.Context, t *trial, l locker, goroutines int) error {
	pool := newWorkerPool(goroutines)
	if t.WarmUp > 0 {
		if err := pool.run(ctx, l, 0, 1, t.Grace); err != nil {
			return err
		}
	}
	return pool.run(ctx, l, max(t.For/10, t.WarmUp), 0, t.Grace)
}

func runCycles(ctx context.Context, t *trial, l locker, m *meter, goroutines int) (values, error) {
	if err := warmUp(ctx, t, l, goroutines); err != nil {
		return values{"stuck": float64(goroutines)}, err
	}
	before, err := m.read()
	if err != nil {
		return nil, err
	}
	c := newWorkerPool(goroutines)
	runErr := c.run(ctx, l, t.For, t.Cycles, t.Grace)
	if runErr != nil && !errors.Is(runErr, errStuck) {
		return nil, runErr
	}
	after, err := m.read()
	if err != nil {
		return nil, err
	}
	if runErr != nil { // report no rates if a worker hangs
		return values{"stuck": float64(c.running.Load())}, runErr
	}
	return c.values(after.since(before)), nil
}

var errStuck = errors.New("calls did not return")

// workerPool is a set of goroutines that each lock and unlock their own lock name.
type workerPool struct {
	samples [][]time.Duration
	running atomic.Int32
}

func newWorkerPool(goroutines int) *workerPool {
	c := &workerPool{samples: make([][]time.Duration, goroutines)}
	for i := range c.samples {
		c.samples[i] = make([]time.Duration, 0, 1<<20/goroutines) // growing would count as allocations
	}
	return c
}

// run runs the workers for at least d and the given number of cycles each. Workers
// that have not returned after d+grace count as stuck and are abandoned.
func (c *workerPool) run(ctx context.Context, l locker, d time.Duration, cycles int, grace time.Duration) error {
	var workers sync.WaitGroup
	failed := make(chan error, len(c.samples))
	end := time.Now().Add(d)
	for i := range c.samples {
		c.running.Add(1)
		workers.Go(func() {
			defer c.running.Add(-1)
			if err := c.work(ctx, l, i, cycles, end); err != nil {
				failed <- err
			}
		})
	}
	if !within(d+grace, workers.Wait) {
		return fmt.Errorf("%d of %d: %w", c.running.Load(), len(c.samples), errStuck)
	}
	select {
	case err := <-failed:
		return err
	default:
		return nil
	}
}

func workerLock(i int) string { return fmt.Sprintf("bench:%d", i) }

func (c *workerPool) work(ctx context.Context, l locker, i, cycles int, end time.Time) error {
	name := workerLock(i)
	for began := time.Now(); began.Before(end) || len(c.samples[i]) < cycles; {
		unlock, err := l.Lock(ctx, name)
		if err != nil {
			return fmt.Errorf("lock %s: %w", name, err)
		}
		if err := unlock(); err != nil {
			return fmt.Errorf("unlock %s: %w", name, err)
		}
		now := time.Now()
		c.samples[i] = append(c.samples[i], now.Sub(began))
		began = now
	}
	return nil
}

func (c *workerPool) values(u usage) values {
	all := sorted(c.samples...)
	n := float64(len(all))
	micros := func(d time.Duration) float64 { return float64(d.Microseconds()) / n }
	return values{
		"rate": u.rate(n), "p50": quantile(all, 0.5), "p99": quantile(all, 0.99),
		"sent": u.sent / n, "reads": u.reads / n, "allocs": u.allocs / n,
		"cpu": micros(u.cpu), "server": micros(u.server), "stuck": 0,
	}
}

// within reports whether f returns within d. If not, f keeps running.
func within(d time.Duration, f func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	select {
	case <-done:
		return true
	case <-time.After(d):
		return false
	}
}
