package locks

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

const (
	// sweepGrace is how long Close waits for the first pass. Without it, a table that
	// only short-lived processes use would never be cleaned up.
	sweepGrace = 250 * time.Millisecond
	// passesAfterUse is enough passes to delete the row that was used last, even for a
	// backend that needs one pass to raise its floor.
	passesAfterUse = int(sqlstore.Retention/sqlstore.SweepInterval) + 3
)

// A sweeper deletes idle rows. It stops while the client is idle, so that a server that
// scales to zero can do so. While the client holds a lock, its requests keep a connection open.
// It has no goroutine between passes, and leaves the rows of an abandoned client to other clients.
type sweeper struct {
	backend sqlstore.Backend
	tasks   *task.Group
	sender  *send.Sender
	holding func() bool

	renewals chan struct{} // see awaitRenewal
	closing  chan struct{} // signaled by finish

	mu        sync.Mutex    // guards the fields below
	passes    int           // that remain; 0 if none is running or scheduled
	firstPass chan struct{} // closed after the first of those passes
}

// init prepares a sweeper in place. Its timer has only a weak pointer, so it lasts as long as the
// value of which it is a field.
func (w *sweeper) init(b sqlstore.Backend, tasks *task.Group, sender *send.Sender, holding func() bool) {
	w.backend, w.tasks, w.sender, w.holding = b, tasks, sender, holding
	w.renewals, w.closing = make(chan struct{}), make(chan struct{}, 1)
}

func (w *sweeper) recordUse() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.passes == 0 {
		first := make(chan struct{})
		w.firstPass = first
		w.tasks.Go(func() {
			w.awaitRenewal(w.closing)
			w.pass()
			close(first)
			w.scheduleNext()
		})
	}
	w.passes = passesAfterUse + 1
}

func (w *sweeper) scheduleNext() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.holding() {
		w.passes--
	}
	if w.passes > 0 && !w.tasks.Stopped() {
		task.AfterIfReachable(sqlstore.SweepInterval, w, (*sweeper).startNext)
	}
}

func (w *sweeper) startNext() {
	w.tasks.Go(func() {
		w.awaitRenewal(nil)
		w.pass()
		w.scheduleNext()
	})
}

// pass goes through the table once. After a failure, the next pass finds the same rows.
func (w *sweeper) pass() {
	for after := ""; ; {
		err := w.sender.Optional(w.sender.IfTablesExist(func(ctx context.Context) (err error) {
			after, err = w.backend.Sweep(ctx, after)
			return err
		}))
		if err != nil || after == "" {
			return
		}
	}
}

// awaitRenewal delays a holder's pass until a renewal has shown whether the server is slow. Its
// requests just after the grant would also have to wait for the pass.
func (w *sweeper) awaitRenewal(skip <-chan struct{}) {
	if !w.holding() {
		return
	}
	select {
	case <-w.renewals:
	case <-time.After(sqlstore.SweepInterval / 2): // A pool closes a connection that is idle for a minute.
	case <-skip:
	case <-w.tasks.Context().Done():
	}
}

// finish gives the first pass a short time to complete.
func (w *sweeper) finish(ctx context.Context) {
	w.mu.Lock()
	first := w.firstPass
	w.mu.Unlock()
	task.Signal(w.closing)
	task.AwaitBriefly(ctx, first, sweepGrace)
}
