package cron

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A progress is the state of a tick, as one replica knows it:
//
//	            an attempt starts, on any replica
//	waiting  ----------------------------------->  running
//	   |     <-----------------------------------     |
//	   |        it fails, and attempts are left       | it succeeds, or was the last
//	   |                                              v
//	   +------------------------------------------> settled
//	     a pause, a later tick, or a manual run that counts for this one
//
// Only the follower's goroutine uses it, apart from wait.
type progress struct {
	wait wait
	last holdfast.RunInfo // the job's last run, at the latest poll

	used   int              // the attempts that are known to have begun
	own    int              // the latest of them on this replica
	ownRun holdfast.RunInfo // that attempt, if it has failed

	notBefore time.Time // of the next attempt on this replica
	delayed   int       // the highest attempt whose backoff has been added to notBefore
	refusals  int       // the attempts on this replica that did not start the job

	stateFailed time.Time // when the job's state was first unavailable
	broken      time.Time // when this replica first found that it cannot start the job
	fault       string    // why it cannot
	unstarted   bool      // that has been reported
}

// A verdict says what a record means for a tick.
type verdict int

const (
	pending verdict = iota // it is waiting or running
	due                    // it is waiting, and an attempt may start
	settled
)

// A wait is the time in which a tick needs an attempt. It is safe for concurrent use, because it
// must be reported while the follower is blocked.
type wait struct {
	mu    sync.Mutex
	state waitState
	leave context.CancelFunc // ends the latest wait in the replica's queues; may be nil
}

type waitState struct {
	since    time.Time // zero unless the tick is waiting
	attempts int       // those that it has had
	obstacle string    // the latest; it outlasts the wait
	planned  bool      // the obstacle is the pause between two attempts
}

func (w *wait) get() waitState {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state
}

// set begins a wait, or replaces its obstacle.
func (w *wait) set(next waitState) {
	w.mu.Lock()
	defer w.mu.Unlock()
	next.since = w.state.since
	if next.since.IsZero() || next.attempts != w.state.attempts {
		next.since = time.Now()
	}
	w.state = next
}

// end ends the wait, unless it follows more attempts than the given number.
func (w *wait) end(attempts int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state.attempts <= attempts {
		w.state.since = time.Time{}
	}
}

// enterQueue returns a context that leaveQueue ends.
func (w *wait) enterQueue(ctx context.Context) context.Context {
	w.mu.Lock()
	defer w.mu.Unlock()
	ctx, w.leave = context.WithCancel(ctx)
	return ctx
}

// leaveQueue makes a follower that is blocked look at the record again.
func (w *wait) leaveQueue() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leave != nil {
		w.leave()
	}
}

func (p *progress) obstacle() string { return p.wait.get().obstacle }

func (p *progress) blockedBy(obstacle string) {
	p.wait.set(waitState{attempts: p.used, obstacle: obstacle})
}
