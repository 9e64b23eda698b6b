package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
)

const rivalCount = 8

// rivalsWorkload gives each goroutine its own client, so that they wait in the store.
func rivalsWorkload() workload {
	return workload{name: "contended", title: fmt.Sprint(rivalCount, " clients, one name"), columns: clientColumns, measure: measureRivals}
}

func measureRivals(ctx context.Context, t *trial) (values, error) {
	r := &rivals{clients: map[string]locker{}}
	for i := range rivalCount {
		l, _, err := t.open(ctx, longTTL)
		if err != nil {
			return nil, err
		}
		r.clients[workerLock(i)] = l
	}
	return runCycles(ctx, t, r, &meter{}, rivalCount)
}

// rivals is a locker that maps each worker's name to the same lock on another client.
type rivals struct {
	clients map[string]locker
	inside  atomic.Bool
}

func (r *rivals) Lock(ctx context.Context, worker string) (func() error, error) {
	unlock, err := r.clients[worker].Lock(ctx, contendedLock)
	if err != nil {
		return nil, err
	}
	if r.inside.Swap(true) {
		return nil, errors.Join(errors.New("two clients hold the lock"), unlock())
	}
	runtime.Gosched()
	r.inside.Store(false)
	return unlock, nil
}

// Close does nothing, because the trial closes the clients.
func (r *rivals) Close() error { return nil }
