package wakeup

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
)

// listenPause follows a failure to listen. Polls cover the gap.
const listenPause = 3 * time.Second

// listenerState is guarded by Line.mu. A waiter relies on a listener only after a read that began while
// that worked. Otherwise a release between its read and the LISTEN would reach it in neither way.
type listenerState struct {
	id      int // of the working listener; 0 if there is none
	ended   int // the highest ID of those that have ended
	retryAt time.Time
}

// tendListener starts or stops the listener. Only the line's goroutine calls it.
func (l *Line) tendListener(waits bool) {
	listener, ok := l.backend.(sqlstore.Listener)
	if !ok {
		return
	}
	wanted := waits && l.scarcity.MayListen()
	l.mu.Lock()
	state := l.listener
	l.mu.Unlock()
	switch {
	case wanted && state.id == 0 && !time.Now().Before(state.retryAt):
		l.listen(listener, state.ended+1)
	case !wanted && state.id != 0:
		l.listenerEnded(state.id)
		_ = l.sender.Probe(listener.Unlisten) // It ends the listener even if it fails.
	}
}

func (l *Line) listen(listener sqlstore.Listener, id int) {
	to := sqlstore.Notices{Released: l.released, Written: l.written, Called: l.called, Ended: func() { l.listenerEnded(id) }}
	err := l.sender.Probe(func(ctx context.Context) error { return listener.Listen(ctx, to) })
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && l.listener.ended < id {
		l.listener.id = id
	} else {
		l.listener.ended, l.listener.retryAt = id, time.Now().Add(listenPause)
	}
}

func (l *Line) listenerEnded(id int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.listener.ended = max(l.listener.ended, id)
	if l.listener.id != id {
		return
	}
	l.listener.id = 0
	if l.scarcity.LoginPause(conns.NoWait) > 0 { // The client has closed it.
		return
	}
	for _, t := range l.tickets {
		t.again = true
	}
	task.Signal(l.changed)
}

// released is called when a lock may have become free.
func (l *Line) released(d sqlstore.Digest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[d]
	if q == nil {
		return
	}
	q.freed = time.Now()
	for t := range q.front {
		l.offerLocked(t)
	}
}

// offerLocked passes a release on to t. Permits that are not first must not take those of earlier tickets.
func (l *Line) offerLocked(t *ticket) {
	if t.isFirst() {
		l.callLocked(t)
	} else if t.distance == 0 {
		l.pollSoonLocked(t)
	}
}

// called gets the token of a lock that has room for a ticket, or 0 if the ticket is only first.
func (l *Line) called(id, token int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch t := l.tickets[id]; {
	case t == nil:
	case token > 0 && token >= t.token:
		// A waiter that gives up calls the next one too. If the lock's row was erased before, its token
		// is missing or lower. The next waiter then polls instead, and finds that it must stay out.
		l.callLocked(t)
	default:
		l.pollSoonLocked(t)
	}
}

func (l *Line) callLocked(t *ticket) {
	l.guard.Confirm(t.Name)
	t.give(Called)
}

func (l *Line) pollSoonLocked(t *ticket) {
	t.again = true
	task.Signal(l.changed)
}
