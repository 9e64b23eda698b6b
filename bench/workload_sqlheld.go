package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"
)

// sqlHeldWorkload measures what held locks cost on a SQL server.
func sqlHeldWorkload() workload {
	return workload{
		name: "held", title: "10,000 held locks", once: true, measure: measureSQLHeld,
		columns: []column{{"statements", "statements to renew 500 locks"}, {"connections", "connections"}, {"heap", "KiB of heap per lock"}},
		limits:  values{"statements": 1, "connections": 4, "heap": 1.5},
	}
}

func measureSQLHeld(ctx context.Context, t *trial) (values, error) {
	s, err := findStore(t.Store)
	if err != nil {
		return nil, err
	}
	read, err := s.openMeter(ctx, t)
	if err != nil {
		return nil, err
	}
	l, _, err := t.open(ctx, t.Lease)
	if err != nil {
		return nil, err
	}
	if err := newWorkerPool(1).run(ctx, l, 0, 1, t.Grace); err != nil { // create the tables
		return nil, err
	}
	unlocks := make([]func() error, t.Held)
	idle, began := liveHeap(), time.Now()
	if err := forEachParallel(t.Held, 4*t.Grace, func(i int) (err error) {
		unlocks[i], err = l.Lock(ctx, workerLock(i))
		return err
	}); err != nil {
		return nil, fmt.Errorf("lock: %w", err)
	}
	// Count from the pause after the first renewals, so that the period splits no burst.
	const intervals = 2
	interval := t.Lease / 3
	time.Sleep(interval + max(0, interval-time.Since(began))/2)
	u, err := read.during(intervals * interval)
	v := values{
		"statements":  float64(500*u.statements) / float64(intervals*t.Held),
		"connections": float64(u.connections),
		"heap":        (liveHeap() - idle) / 1024 / float64(t.Held),
	}
	// Unlock fails if a lock was lost.
	return v, errors.Join(err, t.profileMemory("heap"), forEachParallel(t.Held, 4*t.Grace, func(i int) error { return unlocks[i]() }))
}

// during returns the number of statements in the next d, and the most connections seen.
func (read sqlMeter) during(d time.Duration) (total sqlUsage, err error) {
	first, err := read()
	for end := time.Now().Add(d); err == nil && time.Now().Before(end); {
		time.Sleep(min(100*time.Millisecond, time.Until(end)))
		var u sqlUsage
		u, err = read()
		total = sqlUsage{u.statements - first.statements, max(total.connections, u.connections)}
	}
	return total, err
}

// liveHeap returns the size of the reachable objects in bytes.
func liveHeap() float64 {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its objects for one collection
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return float64(mem.HeapAlloc)
}
