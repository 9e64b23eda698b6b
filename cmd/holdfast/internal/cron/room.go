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
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	// minFree is the number of connections that attempts leave to the server's other users.
	minFree = 3

	// A burst of attempts leaves them a tenth of the limit instead, within these bounds.
	minReserve, maxReserve = 5, 50

	// burstTime is how close together the attempts of one burst become due.
	burstTime = 30 * time.Second

	// turnTime is how long one replica has to connect, when only the last connections are left.
	turnTime = settleTime + 500*time.Millisecond

	// assumedReplicas stands for the unknown number of replicas that start attempts at once. Each
	// leaves the others their share of what a count has found.
	assumedReplicas = 4

	settleTime = time.Second     // after a job's start, until it has all its connections
	countPoll  = time.Second     // the longest time between counts while an attempt waits
	countPause = 5 * time.Second // after a count without a result
)

// A room makes attempts wait while the store's server has no connections to spare. A replica's
// first job never waits, so no shortage stops them all.
type room struct {
	count    func(context.Context) (driver.Connections, error)
	takeTurn func(context.Context) bool
	log      func(output.Event)
	freed    signal // an attempt has started its job or has ended

	front       semaphore // held by the first attempt that waits; guards the fields below
	pausedUntil time.Time

	mu       sync.Mutex // guards the fields below, and those of the seats
	lastFull time.Time
	seats    map[*seat]bool
}

// A seat is an attempt that has been let in.
type seat struct {
	room    *room
	asked   time.Time
	started time.Time // zero until its job runs
}

func newRoom(count func(context.Context) (driver.Connections, error), takeTurn func(context.Context) bool, log func(output.Event)) *room {
	return &room{count: count, takeTurn: takeTurn, log: log, freed: make(signal, 1), front: make(semaphore, 1), seats: map[*seat]bool{}}
}

func (d *Daemon) connections(ctx context.Context) (driver.Connections, error) {
	c, err := d.Client()
	if err != nil {
		return driver.Connections{}, err
	}
	return c.Connections(ctx)
}

// takeTurn keeps the replicas from each taking the same last connections. Without the group's
// record, it is always their turn.
func (d *Daemon) takeTurn(ctx context.Context) bool {
	taken := false
	err := d.updateGroup(ctx, func(g *record.GroupState, now time.Time) bool {
		taken = now.Sub(g.Turn).Abs() > turnTime
		if taken {
			g.Turn = now
		}
		return taken
	})
	return taken || err != nil
}

// enter returns a seat once there is room, or else after limit. It returns nil if ctx is done.
func (r *room) enter(ctx context.Context, limit time.Duration) *seat {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s := &seat{room: r, asked: time.Now()}
	if r.front.acquire(waiting) {
		defer r.front.release()
		for waiting.Err() == nil && !r.hasSpace(waiting, s) {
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
	r.change(func() { r.seats[s] = true })
	return s
}

// hasSpace reports whether the attempt may start now.
func (r *room) hasSpace(ctx context.Context, s *seat) bool {
	seats := r.occupancy(s.asked) // first, because the count may miss those that connect meanwhile
	if seats.all == 0 || time.Now().Before(r.pausedUntil) {
		return true
	}
	fits, scarce := r.fits(ctx, seats)
	if !fits || !scarce {
		return fits
	}
	if !r.takeTurn(ctx) {
		return false
	}
	fits, _ = r.fits(ctx, seats) // The first count may have missed the job of the previous turn.
	return fits
}

// fits counts the connections. They are scarce if the replicas together could take too many.
func (r *room) fits(ctx context.Context, seats occupancy) (fits, scarce bool) {
	n, err := r.count(ctx)
	switch {
	case ctx.Err() != nil:
		return false, false
	case errors.Is(err, lockerr.ErrConnectionLimit):
		r.reportFull("none is left")
		return false, false
	case err != nil || n.Limit == 0:
		r.pausedUntil = time.Now().Add(countPause)
		return true, false
	}
	free, reserve := n.Limit-n.Used, min(max(n.Limit/10, minReserve), maxReserve)
	if seats.burst*n.PerHolder < reserve { // This replica has not caused the shortage, and cannot end it.
		reserve = minFree
	}
	spare := free - reserve - n.PerHolder
	if spare < 0 {
		r.reportFull(fmt.Sprintf("%d of %d are in use", n.Used, n.Limit))
	}
	unconnected := seats.starting*n.PerHolder + seats.settling*(n.PerHolder-1)
	return spare >= assumedReplicas*unconnected, free-assumedReplicas*(unconnected+n.PerHolder) < minFree
}

// reportFull logs the beginning of a shortage.
func (r *room) reportFull(usage string) {
	if !r.wasFullWithin(time.Minute) {
		r.log(output.Event{Event: "warning", Message: "jobs are waiting for connections to the store, because " + usage})
	}
	r.change(func() { r.lastFull = time.Now() })
}

func (r *room) wasFullWithin(d time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Since(r.lastFull) <= d
}

// An occupancy counts seats.
type occupancy struct {
	all      int
	starting int // their job has yet to start
	settling int // their job has just started
	burst    int // they became due at about the time of the attempt that asks
}

func (r *room) occupancy(asked time.Time) occupancy {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := occupancy{all: len(r.seats)}
	for s := range r.seats {
		if s.started.IsZero() {
			o.starting++
		} else if time.Since(s.started) < settleTime {
			o.settling++
		}
		if asked.Sub(s.asked).Abs() < burstTime {
			o.burst++
		}
	}
	return o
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
	s.room.freed.give()
}

func (s *seat) leave() {
	s.room.change(func() { delete(s.room.seats, s) })
	s.room.freed.give()
}
