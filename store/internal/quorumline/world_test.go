package quorumline_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/internal/quorumline"
)

const roundTrip = 2 * time.Millisecond

// A world is one lock and two boards, in a synctest bubble.
type world struct {
	*testing.T
	boards  [2]*board
	running sync.WaitGroup

	mu        sync.Mutex // guards the following, and the boards
	holder    string
	released  chan struct{} // closed by the next release
	freedAt   time.Time
	maxIdle   time.Duration
	grants    []string // the clients, in order
	proposals int
}

func inWorld(t *testing.T, f func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, released: make(chan struct{})}
		for i := range w.boards {
			w.boards[i] = &board{w: w, since: map[string]time.Time{}, calls: map[string]chan struct{}{}}
		}
		t.Cleanup(w.running.Wait)
		f(w)
	})
}

// with runs f under the world's mutex.
func (w *world) with(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// A client has one caller.
type client struct {
	w         *world
	name      string
	roundTrip time.Duration
	ctx       context.Context
	stop      func() // as if its process were stopped
}

func (w *world) client(name string) *client {
	c := &client{w: w, name: name, roundTrip: roundTrip}
	c.ctx, c.stop = context.WithCancel(w.Context())
	return c
}

// propose returns the holder, and a channel that its release closes.
func (c *client) propose(owner string) (holder string, released chan struct{}) {
	time.Sleep(c.roundTrip / 2)
	defer time.Sleep(c.roundTrip / 2)
	w := c.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.proposals++; w.holder == "" {
		w.holder, w.grants = owner, append(w.grants, c.name)
		if !w.freedAt.IsZero() {
			w.maxIdle = max(w.maxIdle, time.Since(w.freedAt))
		}
	}
	return w.holder, w.released
}

func (c *client) unlock() {
	time.Sleep(c.roundTrip / 2)
	w := c.w
	w.with(func() {
		close(w.released)
		w.holder, w.released, w.freedAt = "", make(chan struct{}), time.Now()
	})
	time.Sleep(c.roundTrip / 2)
}

func newOwner() string { return ownerid.New(ownerid.NewClientID()) }

// passOn gives the lock to another holder, so that no look finds it free.
func (w *world) passOn(holder string) {
	w.with(func() {
		close(w.released)
		w.holder, w.released = holder, make(chan struct{})
	})
}

// lock reports whether it got the lock within wait, where 0 means forever.
func (c *client) lock(wait time.Duration) (granted bool) {
	w, ctx := c.w, c.ctx
	if wait > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	}
	due, _ := ctx.Deadline()
	owner := newOwner()
	place := quorumline.New("n", owner, func(b quorumline.Board, e quorumline.Entry, passed bool) {
		if c.ctx.Err() == nil {
			w.running.Go(func() { _ = b.Leave(c.ctx, e, passed) })
		}
	})
	defer func() { place.Leave(granted) }()
	for ctx.Err() == nil {
		holder, released := c.propose(owner)
		if holder == owner {
			return true
		}
		watch := func(ctx context.Context, _ *quorumline.View, delay time.Duration) {
			select {
			case <-released:
				backoff.Sleep(ctx, c.roundTrip/2+delay)
				w.with(func() { released = w.released })
			case <-ctx.Done():
			}
		}
		boards := []quorumline.Board{w.boards[0], w.boards[1]}
		place.Wait(ctx, quorumline.Refusal{Holder: holder, Took: c.roundTrip, Boards: boards, Watch: watch}, due)
	}
	return false
}

// loop takes turns in the background. Its pause stands for that of the engine.
func (c *client) loop(turn time.Duration) {
	c.w.running.Go(func() {
		for c.lock(0) {
			time.Sleep(turn)
			c.unlock()
			time.Sleep(25 * time.Millisecond)
		}
	})
}

// queueUp makes n clients wait behind a holder, in the order of their names. Each takes one turn.
func (w *world) queueUp(n int, turn time.Duration) (holder *client, waiters []*client) {
	holder = w.client("holder")
	holder.lock(0)
	for i := range n {
		c := w.client(fmt.Sprintf("%02d", i))
		waiters = append(waiters, c)
		w.running.Go(func() {
			if c.lock(0) {
				time.Sleep(turn)
				c.unlock()
			}
		})
		time.Sleep(10 * time.Millisecond)
	}
	return holder, waiters
}

// crowd starts n clients that keep taking turns.
func (w *world) crowd(n int, turn time.Duration) {
	for i := range n {
		w.client(fmt.Sprint(i)).loop(turn)
	}
}

// A tally is what has happened in a world.
type tally struct {
	grants           []string
	proposals, looks int
	maxIdle          time.Duration
}

// during returns what happens in the next d.
func (w *world) during(d time.Duration) (t tally) {
	w.with(func() { w.grants, w.proposals, w.maxIdle, w.boards[0].looks, w.boards[1].looks = nil, 0, 0, 0, 0 })
	time.Sleep(d)
	w.with(func() { t = tally{w.grants, w.proposals, w.boards[0].looks + w.boards[1].looks, w.maxIdle} })
	return t
}

// A board implements quorumline.Board as the Redis store does.
type board struct {
	w       *world
	since   map[string]time.Time
	calls   map[string]chan struct{} // by owner; closed by the next call
	looks   int
	silent  bool
	refuses bool
}

func (b *board) order() []string {
	owners := slices.Sorted(maps.Keys(b.since))
	slices.SortStableFunc(owners, func(x, y string) int { return b.since[x].Compare(b.since[y]) })
	return owners
}

// request runs change after half a round trip, and calls the new head and second.
func (b *board) request(ctx context.Context, owner string, change func()) (err error) {
	time.Sleep(roundTrip / 2)
	defer time.Sleep(roundTrip / 2)
	b.w.mu.Lock()
	if b.silent {
		b.w.mu.Unlock()
		<-ctx.Done()
		return ctx.Err()
	}
	defer b.w.mu.Unlock()
	if b.refuses {
		return errors.New("refused")
	}
	before := append(b.order(), "", "")
	change()
	for i, o := range b.order() {
		if call := b.calls[o]; i < 2 && o != before[i] && o != owner && call != nil {
			close(call)
			delete(b.calls, o)
		}
	}
	return nil
}

func (b *board) Poll(ctx context.Context, e quorumline.Entry) (v quorumline.View, err error) {
	err = b.request(ctx, e.Owner, func() {
		b.looks++
		b.since[e.Owner], b.calls[e.Owner] = e.Since, make(chan struct{})
		order := b.order()
		v = quorumline.View{Position: slices.Index(order, e.Owner) + 1, Length: len(order), Head: order[0], Holder: b.w.holder, Seen: b.calls[e.Owner]}
	})
	return v, err
}

func (b *board) Listen(_ quorumline.Entry, v quorumline.View, call func()) (stop func()) {
	ctx, stop := context.WithCancel(b.w.Context())
	b.w.running.Go(func() {
		select {
		case <-v.Seen.(chan struct{}):
			time.Sleep(roundTrip / 2)
			call()
		case <-ctx.Done():
		}
	})
	return stop
}

func (b *board) Leave(ctx context.Context, e quorumline.Entry, passed bool) error {
	return b.request(ctx, e.Owner, func() {
		if own, ok := b.since[e.Owner]; ok && passed {
			maps.DeleteFunc(b.since, func(_ string, since time.Time) bool { return since.Before(own) })
		}
		delete(b.since, e.Owner)
	})
}
