package engine

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// pause is what an acquisition waits for before its next request. The zero pause ends at once.
type pause struct {
	busy  *driver.Busy // wait until the store reports that the lock may be free
	slot  bool         // wait until the acquisition's slot has its turn
	delay time.Duration
}

// wait blocks until p ends or the queue becomes empty.
func (a *acquisition) wait(ctx context.Context, p pause) {
	if p == (pause{}) {
		return
	}
	queues := a.engine.queues
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	queues.setCancelWait(a.queue, cancel)
	if p.slot {
		a.awaitSlot(ctx)
		return
	}
	if p.busy == nil {
		backoff.Sleep(ctx, p.delay)
		return
	}
	if err := a.engine.store.Wait(lockerr.WithDue(ctx, a.until), a.requester.last, p.busy); errors.Is(err, driver.ErrClosed) {
		queues.fail(a.queue, driver.ErrClosed)
	}
	queues.recordWake(a.queue)
}

// watch is like wait, but needs no goroutine until p ends. It reports whether the store can
// do that. If so, the loop continues in a new goroutine, and the caller must leave it.
func (a *acquisition) watch(p pause) bool {
	e := a.engine
	if p.busy == nil || e.watcher == nil {
		return false
	}
	e.tasks.readmit()
	w := &watch{acquisition: a}
	wake := func() { w.signal(watchWoken) }
	w.stop = e.watcher.Watch(a.requester.last, p.busy, wake)
	e.queues.setCancelWait(a.queue, wake)
	w.signal(watchStarted)
	return true
}

// watch is one call of driver.Watcher.Watch.
type watch struct {
	acquisition *acquisition
	stop        func()
	signals     atomic.Uint32
}

// The acquisition resumes after both signals, which come in any order.
const (
	watchStarted = 1 << iota
	watchWoken
	watchDone = watchStarted | watchWoken
)

func (w *watch) signal(s uint32) {
	if old := w.signals.Or(s); old != watchDone && old|s == watchDone {
		w.acquisition.engine.tasks.startAdmitted(w.resume)
	}
}

func (w *watch) resume(ctx context.Context) {
	a := w.acquisition
	w.stop()
	a.engine.queues.recordWake(a.queue)
	a.run(ctx)
}

// setCancelWait arranges for cancel to be called when q is empty.
func (s *queueSet) setCancelWait(q *queue, cancel func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.cancelWait = cancel
	q.stopIfEmptyLocked()
}
