// Package connlimit makes the attempts of a cron daemon wait while the store's server has no
// connections to spare.
//
// An attempt enters its replica's room, and has a seat there until it ends. When only the last
// connections are left, the replicas take turns, so that they do not all count on the same ones.
package connlimit

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// minFree is the number of connections that attempts leave to the server's other users.
	minFree = 3

	// A burst of attempts leaves them a tenth of the limit instead, within these bounds.
	minReserve, maxReserve = 5, 50

	// burstTime is how close together the attempts of one burst become due.
	burstTime = 30 * time.Second

	// TurnTime is how long one replica has to connect, when only the last connections are left.
	TurnTime = settleTime + 500*time.Millisecond

	// assumedReplicas stands for the unknown number of replicas that start attempts at once. Each
	// leaves the others their share of what a count has found.
	assumedReplicas = 4

	settleTime = time.Second     // after a job's start, until it has all its connections
	countPoll  = time.Second     // the longest time between counts while an attempt waits
	countPause = 5 * time.Second // after a count without a result
)

// A Room has the attempts of one replica. Its first job never waits, so no shortage stops them all.
type Room struct {
	count    func(context.Context) (driver.Connections, error)
	takeTurn func(context.Context) bool
	log      func(output.Event)
	freed    chan struct{} // an attempt has started its job or has ended

	front       *semaphore.Weighted // held by the first attempt that waits; guards the fields below
	pausedUntil time.Time

	mu       sync.Mutex // guards the fields below, and those of the seats
	lastFull time.Time
	seats    map[*Seat]bool
}

// A Seat is an attempt that has been let in.
type Seat struct {
	room    *Room
	asked   time.Time
	started time.Time // zero until its job runs
}

// NewRoom returns an empty room. The function takeTurn reports whether it is this replica's turn.
func NewRoom(count func(context.Context) (driver.Connections, error), takeTurn func(context.Context) bool, log func(output.Event)) *Room {
	return &Room{count: count, takeTurn: takeTurn, log: log, freed: make(chan struct{}, 1), front: semaphore.NewWeighted(1), seats: map[*Seat]bool{}}
}

// Enter returns a seat once there is room, or else after limit. It returns nil if ctx is done.
func (r *Room) Enter(ctx context.Context, limit time.Duration) *Seat {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s := &Seat{room: r, asked: time.Now()}
	if r.front.Acquire(waiting, 1) == nil {
		defer r.front.Release(1)
		for waiting.Err() == nil && !r.hasSpace(waiting, s) {
			task.AwaitBriefly(waiting, r.freed, countPoll/2+rand.N(countPoll/2))
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	r.change(func() { r.seats[s] = true })
	return s
}

// hasSpace reports whether the attempt may start now.
func (r *Room) hasSpace(ctx context.Context, s *Seat) bool {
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
func (r *Room) fits(ctx context.Context, seats occupancy) (fits, scarce bool) {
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
func (r *Room) reportFull(usage string) {
	if !r.WasFullWithin(time.Minute) {
		r.log(output.Event{Event: "warning", Message: "jobs are waiting for connections to the store, because " + usage})
	}
	r.change(func() { r.lastFull = time.Now() })
}

// WasFullWithin reports whether a count has found no space in the last d.
func (r *Room) WasFullWithin(d time.Duration) bool {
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

func (r *Room) occupancy(asked time.Time) occupancy {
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

func (r *Room) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// Start notes that the seat's job runs, so that counts include its connection. The seat may be nil.
func (s *Seat) Start() {
	if s == nil {
		return
	}
	s.room.change(func() { s.started = time.Now() })
	task.Signal(s.room.freed)
}

// Leave frees the seat.
func (s *Seat) Leave() {
	s.room.change(func() { delete(s.room.seats, s) })
	task.Signal(s.room.freed)
}
