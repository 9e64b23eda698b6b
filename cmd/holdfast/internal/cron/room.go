package cron

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const (
	// minReserve is the least number of connections that attempts leave to the server's other users.
	// They leave a tenth of a larger limit, up to maxReserve.
	minReserve, maxReserve = 5, 50

	// assumedReplicas stands for the unknown number of replicas that start attempts at once. Each
	// leaves the others their share of what a count has found.
	assumedReplicas = 4

	settleTime = time.Second     // after a job's start, until it has all its connections
	countPoll  = time.Second     // the longest time between counts while an attempt waits
	countPause = 5 * time.Second // after a count without a result
)

// A room makes attempts wait while the store's server has no connections to spare.
type room struct {
	count func(context.Context) (driver.Connections, error)
	log   func(output.Event)
	freed chan struct{} // an attempt has started its job or has ended

	turn        semaphore // held by the first attempt that waits; guards the fields below
	pausedUntil time.Time
	lastFull    time.Time

	mu    sync.Mutex // guards seats and their fields
	seats map[*seat]bool
}

// A seat is an attempt that has been let in.
type seat struct {
	room    *room
	started time.Time // zero until its job runs
}

func newRoom(count func(context.Context) (driver.Connections, error), log func(output.Event)) *room {
	return &room{count: count, log: log, freed: make(chan struct{}, 1), turn: make(semaphore, 1), seats: map[*seat]bool{}}
}

func (d *Daemon) connections(ctx context.Context) (driver.Connections, error) {
	c, err := d.Client()
	if err != nil {
		return driver.Connections{}, err
	}
	return c.Connections(ctx)
}

// enter returns a seat once there is room, or else after limit. It returns nil if ctx is done.
func (r *room) enter(ctx context.Context, limit time.Duration) *seat {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if r.turn.acquire(waiting) {
		defer r.turn.release()
		for waiting.Err() == nil && !r.hasSpace(waiting) {
			select {
			case <-r.freed:
			case <-time.After(countPoll/2 + rand.N(countPoll/2)):
			case <-waiting.Done():
			}
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	s := &seat{room: r}
	r.change(func() { r.seats[s] = true })
	return s
}

// hasSpace reports whether another attempt may start now.
func (r *room) hasSpace(ctx context.Context) bool {
	all, starting, settling := r.occupancy() // first, because the count may miss those that connect meanwhile
	if all == 0 || time.Now().Before(r.pausedUntil) {
		return true
	}
	n, err := r.count(ctx)
	switch {
	case ctx.Err() != nil:
		return false
	case errors.Is(err, lockerr.ErrConnectionLimit):
		r.reportFull("none is left")
		return false
	case err != nil || n.Limit == 0:
		r.pausedUntil = time.Now().Add(countPause)
		return true
	}
	spare := n.Limit - n.Used - min(max(n.Limit/10, minReserve), maxReserve) - n.PerHolder
	if spare < 0 {
		r.reportFull(fmt.Sprintf("%d of %d are in use", n.Used, n.Limit))
	}
	return spare >= assumedReplicas*(starting*n.PerHolder+settling*(n.PerHolder-1))
}

// reportFull logs the beginning of a shortage.
func (r *room) reportFull(usage string) {
	if time.Since(r.lastFull) > time.Minute {
		r.log(output.Event{Event: "warning", Message: "jobs are waiting for connections to the store, because " + usage})
	}
	r.lastFull = time.Now()
}

// occupancy counts the seats, those whose job has yet to start, and those whose job has just started.
func (r *room) occupancy() (all, starting, settling int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for s := range r.seats {
		if s.started.IsZero() {
			starting++
		} else if time.Since(s.started) < settleTime {
			settling++
		}
	}
	return len(r.seats), starting, settling
}

func (r *room) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// start notes that the seat's job runs, so that counts include its connection. The seat may be nil.
func (s *seat) start() {
	if s == nil {
		return
	}
	s.room.change(func() { s.started = time.Now() })
	s.room.wake()
}

func (s *seat) leave() {
	s.room.change(func() { delete(s.room.seats, s) })
	s.room.wake()
}

func (r *room) wake() {
	select {
	case r.freed <- struct{}{}:
	default:
	}
}
