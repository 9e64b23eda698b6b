// Package losses keeps a loss of the store's data from resuming a job or repeating a tick.
//
// Redis crashes, and returns with a snapshot from before a job's pause or last tick. A replica that has
// read those finds the record behind its memory, and writes them back; package jobstore does that. But
// a replica that has just started, or that looks late at a tick, knows no better than the store. So the
// replicas ask each other for a recheck of all jobs, through the group's inbox. One that has a reason to
// suspect a loss starts no doubtful tick until the others have had time to answer.
//
//	Event                                    Who rechecks     Ticks in doubt
//	An operator pauses, resumes or forgets   All              None
//	The inbox is lost, or the store returns  Each that sees   None
//	A tick has ended in the last 4 seconds   Each that knows  None
//	A replica finds a record lost            All              Those before that moment
//	A replica has a tick to catch up on      All              Those before its start
//	A replica starts on a Redis that is      Each that sees   All
//	empty, or is being restored
package losses

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/roster"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// answerTime is how long another replica needs to poll the inbox and to say that it is restoring.
	answerTime = 3 * time.Second

	// repeatPause is the least time between two requests for a recheck, and follows a failed recheck.
	repeatPause = time.Second

	// watchTime covers a replica that first looks at a tick 3 seconds late. If Redis has lost the tick
	// by then, only its pause of 2 seconds lets the others write it back. The usual polls are too slow.
	watchTime, watchInterval = 4 * time.Second, 500 * time.Millisecond
)

// The results of [Guard.Doubt].
const (
	Newcomer = "this replica had just started, and was asking the others whether the store has lost its data"
	asking   = "this replica was asking the others whether the store has lost the tick"
)

// Config connects a Guard to its replica.
type Config struct {
	Group    string
	Store    *jobstore.Store
	Now      func() time.Time // the wall clock
	Log      func(output.Event)
	Register func() // makes the replica register its jobs again; it must not block
}

// A Guard is one replica's part. It is safe for concurrent use.
type Guard struct {
	config  Config
	started time.Time
	recheck chan struct{} // this replica must recheck
	ask     chan struct{} // it must ask the others to
	ended   chan struct{} // a tick has ended

	mu        sync.Mutex      // guards the fields below
	seen      *record.Recheck // at the latest poll; nil before the first
	failed    bool            // that poll has failed
	restoring bool            // the others have not been told of the latest loss
	lostAt    time.Time       // when that was found

	// Until the time doubtEnd, the ticks up to doubted must not start, or all ticks if newcomer is set.
	doubtEnd, doubted time.Time
	newcomer          bool
}

// New returns a Guard.
func New(c Config) *Guard {
	return &Guard{
		config: c, started: time.Now(),
		recheck: make(chan struct{}, 1), ask: make(chan struct{}, 1), ended: make(chan struct{}, 1),
	}
}

// Doubt returns why the tick must not start yet, or "".
func (g *Guard) Doubt(tick time.Time) string {
	fragile := g.config.Store.LosesOnRestart()
	outage, _ := g.config.Store.Outage()
	g.mu.Lock()
	defer g.mu.Unlock()
	switch now := time.Now(); {
	case g.seen == nil && fragile && now.Sub(clock.Later(g.started, outage)) < answerTime: // The first poll decides.
		return Newcomer
	case !now.Before(g.doubtEnd):
		return ""
	case g.newcomer:
		return Newcomer
	case !tick.After(g.doubted):
		return asking
	}
	return ""
}

// AskOthers puts the ticks up to the given time in doubt.
func (g *Guard) AskOthers(upTo time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.askLocked(upTo)
}

func (g *Guard) askLocked(upTo time.Time) {
	g.newcomer = g.newcomer && time.Now().Before(g.doubtEnd)
	g.doubtEnd, g.doubted = time.Now().Add(answerTime), clock.Later(g.doubted, upTo)
	task.Signal(g.ask)
}

// NoteLoss is called for each record that the replica finds lost.
func (g *Guard) NoteLoss() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.lostAt) > answerTime { // It is another loss, and not the next job of the same.
		g.config.Log(output.Event{Event: "warning", Message: "the store has lost data; this replica writes back the pauses and ticks that it knows"})
		g.config.Register()
	}
	g.lostAt, g.restoring = time.Now(), true
	g.askLocked(g.config.Now())
}

// NoteEnd is called when the replica has learned that a tick is over.
func (g *Guard) NoteEnd() {
	if g.config.Store.LosesOnRestart() {
		task.Signal(g.ended)
	}
}

// NotePoll gets the result of each poll of the inbox, and reports whether the next should come soon.
func (g *Guard) NotePoll(inbox record.Record, err error) (soon bool) {
	fragile := g.config.Store.LosesOnRestart()
	g.mu.Lock()
	defer g.mu.Unlock()
	before, afterOutage := g.seen, g.failed
	g.failed = err != nil
	if err != nil {
		return fragile // Redis may be restarting, and then grants nothing for only two seconds.
	}
	g.seen = &inbox.Recheck
	// This includes a missing inbox, because a flush looks like the group's first start.
	restoring := inbox.Recheck.ID == inbox.Recheck.Restoring && inbox.Age < answerTime
	switch {
	case before == nil && restoring && fragile:
		g.newcomer, g.doubtEnd = true, time.Now().Add(answerTime-inbox.Age)
	case before == nil:
	case *before != inbox.Recheck || afterOutage:
		task.Signal(g.recheck)
		goesOn := before.ID != "" && inbox.Recheck.Restoring != before.Restoring
		if goesOn && time.Now().Before(g.doubtEnd) {
			g.doubtEnd = time.Now().Add(answerTime)
		}
	}
	if inbox.Recheck.ID == "" || inbox.HasOldNotices() {
		task.Signal(g.ask)
	}
	return time.Now().Before(g.doubtEnd)
}

// Run asks for rechecks and makes them, until ctx is done.
func (g *Guard) Run(ctx context.Context) {
	var asking sync.WaitGroup
	defer asking.Wait()
	asking.Go(func() { g.keepAsking(ctx) })
	var watchEnd time.Time
	var watch <-chan time.Time // nil after watchEnd
	for beats := time.Tick(record.BeatInterval); ctx.Err() == nil; {
		if watch == nil && time.Now().Before(watchEnd) {
			watch = time.After(watchInterval)
		}
		all := false
		select {
		case <-g.ended:
			watchEnd = time.Now().Add(watchTime)
			continue
		case <-watch:
			watch = nil
			g.poll(ctx)
		case <-g.recheck:
			all = true
		case <-beats:
		case <-ctx.Done():
			continue
		}
		if !g.restore(ctx, all) {
			task.Signal(g.recheck)
			backoff.Sleep(ctx, repeatPause)
		}
	}
	// The replica that replaces this one knows nothing.
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), roster.LastBeatLimit)
	defer cancel()
	g.poll(last)
	g.restore(last, len(g.recheck) > 0)
}

// poll reads the inbox out of turn. Another replica may have restored the job that changed last, and
// so have hidden the loss of the others.
func (g *Guard) poll(ctx context.Context) { g.NotePoll(g.config.Store.Inbox(ctx, g.config.Group)) }

// restore rechecks the jobs, and reports false in an outage. Unless all is set, it ends if the job that
// changed last is whole, because a snapshot that has that change has the earlier ones too.
func (g *Guard) restore(ctx context.Context, all bool) bool {
	for _, name := range g.config.Store.Remembered(all) {
		lost, err := g.config.Store.Restore(ctx, name)
		if errors.Is(err, holdfast.ErrUnavailable) || ctx.Err() != nil {
			return false
		}
		if all = all || lost; !all {
			break
		}
	}
	return true
}

func (g *Guard) keepAsking(ctx context.Context) {
	for {
		select {
		case <-g.ask:
		case <-ctx.Done():
			return
		}
		g.mu.Lock()
		restoring := g.restoring
		g.restoring = false
		g.mu.Unlock()
		// After an outage, all replicas recheck anyway.
		_ = g.config.Store.AskForRecheck(ctx, g.config.Group, restoring)
		backoff.Sleep(ctx, repeatPause)
	}
}
