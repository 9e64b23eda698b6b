package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	takeOverTTL = 4 * time.Second // the shortest session that ZooKeeper usually allows
	victimCount = 5
)

// takeOverWorkload measures the time from killing a holder until a waiter has its lock.
func takeOverWorkload() workload {
	return workload{
		name: "takeover", title: "take-over after kill -9", once: true, measure: measureTakeOver,
		columns: []column{{"p50", "p50 µs"}, {"least", "minimum µs"}, {"most", "maximum µs"}},
	}
}

// measureTakeOver kills the holders of several locks, at times that are spread evenly
// over the renewal interval.
func measureTakeOver(ctx context.Context, t *trial) (values, error) {
	l, _, err := t.open(ctx, takeOverTTL)
	if err != nil {
		return nil, err
	}
	samples := make([]time.Duration, victimCount)
	if err := forEachParallel(victimCount, 3*takeOverTTL+t.Grace, func(i int) (err error) {
		life := takeOverTTL / 3 * time.Duration(2*i+1) / (2 * victimCount)
		samples[i], err = takeOver(ctx, *t, l, workerLock(i), life)
		return err
	}); err != nil {
		return nil, err
	}
	all := sorted(samples)
	return values{"p50": quantile(all, 0.5), "least": quantile(all, 0), "most": quantile(all, 1)}, nil
}

// takeOver waits for the lock of a process that is killed after it has held it for life.
func takeOver(ctx context.Context, t trial, l locker, name string, life time.Duration) (time.Duration, error) {
	t.Lock = name
	victim, err := startPeer(ctx, &t, "victim")
	if err != nil {
		return 0, err
	}
	defer victim.stop()
	if _, err := victim.readLine("locked", t.Grace); err != nil {
		return 0, err
	}
	killed := make(chan time.Time, 1)
	timer := time.AfterFunc(life, func() {
		killed <- time.Now()
		victim.stop()
	})
	unlock, err := l.Lock(ctx, name)
	if timer.Stop() && err == nil {
		err = errors.New("acquired the lock of a live holder")
	}
	if err != nil {
		return 0, err
	}
	return time.Since(<-killed), unlock()
}

// holdUntilKilled is the main function of a victim.
func holdUntilKilled(ctx context.Context, t *trial) error {
	l, _, err := t.open(ctx, takeOverTTL)
	if err != nil {
		return err
	}
	unlock, err := l.Lock(ctx, t.Lock)
	if err != nil {
		return err
	}
	fmt.Println("locked")
	<-ctx.Done()
	return unlock()
}
