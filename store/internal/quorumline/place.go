package quorumline

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

const (
	// patience is the time between two polls, and the limit for a reply. A failed node or head leaves
	// the lock idle for about twice that.
	patience = 300 * time.Millisecond

	// headGrace is how much longer than a request the head may need to take a free lock.
	headGrace = 15 * time.Millisecond

	// maxJitter bounds the random delay of a racer. Racers that proposed at once would split the vote.
	maxJitter = 5 * time.Millisecond

	// minSleep is the shortest delay that is worth a timer, which can be a millisecond late.
	minSleep = 250 * time.Microsecond

	// maxBypass is how long a waiter trusts a head that others pass by.
	maxBypass = time.Second

	// peerMemory is how long all waiters race after a hold whose end only polls can find.
	peerMemory = 2 * time.Second

	// raceTime is the end of a wait in which a call races.
	raceTime = time.Second
)

// A Refusal describes an owner's latest proposal, which found the lock held.
type Refusal struct {
	Holder string
	Took   time.Duration
	Boards []Board // of the nodes that replied in time, in an order that all clients share

	// Watch returns delay after a sign that the lock may be free, or when ctx ends. A View, if
	// given, is more recent than the refusal.
	Watch func(ctx context.Context, v *View, delay time.Duration)
}

// Race waits as an owner does that stands in no line.
func (r Refusal) Race(ctx context.Context) { r.Watch(ctx, nil, rand.N(maxJitter)) }

// A Place is one owner's state in the line of a lock. It is not safe for concurrent use.
type Place struct {
	entry  Entry
	leave  func(b Board, e Entry, passed bool)
	board  Board   // nil while the owner is in no line
	failed []Board // those that a poll has failed on

	raceAt time.Time // zero if the caller waits forever

	view     View
	polledAt time.Time
	holder   string    // the latest that the owner knows of
	still    bool      // the latest news showed the same head and the same holder
	headSeen time.Time // when the owner first saw this head
	distrust bool      // the lock has passed that head by after maxBypass
	peerSeen time.Time // when a library that publishes no releases last had the lock
}

// New returns the place of an owner that begins to wait. leave must call [Board.Leave] in the background.
func New(name, owner string, leave func(b Board, e Entry, passed bool)) *Place {
	return &Place{entry: Entry{Name: name, Owner: owner, Since: time.Now()}, leave: leave}
}

// Others returns the number of other waiters that were in the line at the latest poll.
func (p *Place) Others() int { return max(p.view.Length-1, 0) }

// Leave gives up the place.
func (p *Place) Leave(granted bool) {
	if p.board != nil {
		// A caller near its deadline skips the line. If it wins, the waiters ahead may still be
		// alive, so they keep their places.
		passed := granted && p.view.Position != 1 && !p.nearDeadline()
		p.leave(p.board, p.entry, passed)
		p.board = nil
	}
}

// Wait returns when the owner should propose again, or when ctx ends. due is when its caller gives
// up, or zero.
func (p *Place) Wait(ctx context.Context, r Refusal, due time.Time) {
	p.raceAt = time.Time{}
	if !due.IsZero() {
		p.raceAt = due.Add(-raceTime)
	}
	p.enter(ctx, r)
	switch {
	case p.board != nil && p.view.Position == 1:
		r.Watch(ctx, nil, p.headDelay())
	case p.races():
		r.Race(ctx)
	default:
		p.stand(ctx, r)
	}
}

// races reports whether the owner should ignore the line.
func (p *Place) races() bool {
	return p.board == nil || p.distrust || p.nearDeadline() || time.Since(p.peerSeen) < peerMemory
}

func (p *Place) nearDeadline() bool { return !p.raceAt.IsZero() && !time.Now().Before(p.raceAt) }

// enter makes the owner join the best line, unless it has just polled that.
func (p *Place) enter(ctx context.Context, r Refusal) {
	p.recordHolder(r.Holder)
	var best Board
	i := slices.IndexFunc(r.Boards, func(b Board) bool { return !slices.Contains(p.failed, b) })
	if tooLate := p.board == nil && p.nearDeadline(); i >= 0 && !tooLate {
		best = r.Boards[i]
	}
	if best != p.board {
		p.Leave(false)
		p.board, p.view, p.polledAt = best, View{}, time.Time{}
	}
	// A racer hears no call, and must learn in time that it is the head.
	mayLead := p.nearDeadline() && p.view.Position != 1
	if outdated := mayLead || time.Since(p.polledAt) >= patience; outdated && p.board != nil {
		p.poll(ctx, r)
	}
}

// headDelay returns the head's pause after a release. On average it is that of the quickest waiter,
// if all of them raced.
func (p *Place) headDelay() time.Duration {
	if d := rand.N(2 * maxJitter / time.Duration(p.view.Length+1)); d >= minSleep {
		return d
	}
	return 0
}

// stand waits behind the head until the owner has a reason to propose.
func (p *Place) stand(ctx context.Context, r Refusal) {
	suspect := false // the latest poll found a free lock that the head should have taken
	for news := (*View)(nil); ; news = &p.view {
		head := p.view.Head
		expired := p.pause(ctx, r, news, suspect)
		if ctx.Err() != nil {
			return
		}
		p.poll(ctx, r)
		idle := expired && p.view.Head == head && p.view.Holder == ""
		switch {
		case p.races(), idle && suspect:
			backoff.Sleep(ctx, rand.N(maxJitter))
			return
		case p.view.Position == 1:
			return
		}
		suspect = idle
	}
}

// pause waits until the next poll. It reports whether the head has had its time to act.
func (p *Place) pause(ctx context.Context, r Refusal, news *View, suspect bool) (expired bool) {
	ctx, call := context.WithCancel(ctx)
	defer call()
	defer p.board.Listen(p.entry, p.view, call)()
	if !p.raceAt.IsZero() {
		var cancel func()
		ctx, cancel = context.WithDeadline(ctx, p.raceAt)
		defer cancel()
	}
	switch {
	case suspect: // The release may have come just before the poll.
		backoff.Sleep(ctx, headGrace+r.Took)
	case p.view.Position == 2:
		r.Watch(ctx, news, headGrace+r.Took)
	case p.still:
		r.Watch(ctx, news, patience)
	default:
		backoff.Sleep(ctx, patience)
	}
	return ctx.Err() == nil
}

// poll updates the view. After a failure, the owner is in no line.
func (p *Place) poll(caller context.Context, r Refusal) {
	p.polledAt = time.Now()
	ctx, cancel := context.WithTimeout(caller, patience+2*r.Took)
	defer cancel()
	v, err := p.board.Poll(ctx, p.entry)
	if err != nil {
		if caller.Err() == nil {
			p.failed = append(p.failed, p.board)
		}
		p.Leave(false)
		return
	}
	if v.Holder != "" {
		p.recordHolder(v.Holder)
	}
	if v.Head != p.view.Head || v.Position == 1 {
		p.still, p.headSeen, p.distrust = false, p.polledAt, false
	}
	p.view = v
}

// recordHolder notes who has the lock now.
func (p *Place) recordHolder(holder string) {
	if !ownerid.HasClientID(holder) {
		p.peerSeen = time.Now()
	}
	p.still, p.holder = holder == p.holder, holder
	if bypassed := !p.still && p.view.Position != 1; bypassed && time.Since(p.headSeen) >= maxBypass {
		p.distrust = true
	}
}
