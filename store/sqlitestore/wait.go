package sqlitestore

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	// pollInterval applies when notifications are unavailable.
	pollInterval = 250 * time.Millisecond
	// flockReleaseDelay is the first recheck delay after a holder's liveness file is
	// closed. The kernel sends the event before it releases the flock. The gap can be
	// much longer on a busy machine, so the delay doubles with each check.
	flockReleaseDelay = 100 * time.Microsecond
	// jitter keeps a lock's waiters from retrying at the same time.
	jitter = 5 * time.Millisecond
)

// recheckIntervals sets when a waiter checks the lock if notifications work but none
// arrives.
type recheckIntervals struct {
	first time.Duration // detects a holder that died while the watcher was being set up
	later time.Duration // covers any other missed event
}

var defaultRecheck = recheckIntervals{first: 25 * time.Millisecond, later: 10 * time.Second}

// errChanged means that the lock has changed since the waiter's last Try.
var errChanged = errors.New("lock state changed")

// Wait implements driver.Store. A waiter has a row in the database; freeing the lock
// deletes the row and touches a wake file. The transaction that inserts the row also
// compares the hold with the one that Try saw, so no notification is lost between Try
// and Wait.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	sess, err := s.session(ctx)
	if err == nil {
		err = sess.wait(ctx, r, b)
	}
	if errors.Is(err, errReplaced) {
		s.discardSession(ctx, sess)
	}
	switch {
	case s.isClosed():
		return driver.ErrClosed
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil || errors.Is(err, errChanged) || errors.Is(err, errReplaced):
		return nil
	}
	return s.sleep(ctx, pollInterval) // fall back to polling on errors
}

func (s *Store) sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-s.done:
		return driver.ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (sess *session) wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	w := &waiter{sess: sess, r: r, delay: sess.store.recheck.first, listener: sess.notifier.subscribe(wakeFile(r.Name))}
	defer sess.notifier.unsubscribe(w.listener)
	if err := w.register(ctx, b); err != nil {
		return err
	}
	defer w.unregister()
	for {
		delay := w.interval()
		left, err := w.check(ctx)
		if err != nil {
			return err
		}
		if err := w.sleep(ctx, min(delay, left+rand.N(jitter))); err != nil {
			return err
		}
	}
}

// waiter is the state of one call to Wait.
type waiter struct {
	sess          *session
	r             driver.Request
	listener      *listener
	delay         time.Duration // maximum time until the next check while the watcher runs
	holderExiting bool          // an event suggested that the holder has died
	rowDeleted    bool          // the waiter's row is known to be deleted
}

// interval starts the watcher if necessary and returns the maximum time until the next
// check. It must be called before check, so that no event is missed.
func (w *waiter) interval() time.Duration {
	if !w.sess.notifier.start() {
		return pollInterval
	}
	d := w.delay
	w.delay = w.sess.store.recheck.later
	if w.holderExiting {
		w.delay = min(2*d, w.delay)
	}
	return d
}

// register inserts the waiter's row, or returns errChanged.
func (w *waiter) register(ctx context.Context, b *driver.Busy) error {
	return w.sess.db.write(ctx, func(q *queries) error {
		n, err := q.lookup(w.r.Name)
		if err != nil {
			return err
		}
		if n.hold.version() != b.Seen {
			return errChanged
		}
		return q.exec("insert_waiter", w.r.Name, w.r.Owner, w.sess.liveness.id)
	})
}

// unregister deletes the waiter's row, even if the wait was canceled.
func (w *waiter) unregister() {
	if w.rowDeleted {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	_ = w.sess.db.writeCleanup(ctx, func(q *queries) error {
		return q.exec("delete_waiter", w.r.Name, w.r.Owner)
	})
}

// check returns the hold's remaining time, or errChanged if the lock may be free.
func (w *waiter) check(ctx context.Context) (left time.Duration, err error) {
	var h hold
	err = w.sess.db.read(ctx, func(q *queries) error {
		ok, err := q.row("check_waiter", []any{w.r.Name, w.r.Owner}, h.columns()...)
		w.rowDeleted = err == nil && !ok
		return err
	})
	left = w.sess.remaining(w.r.Name, h)
	switch {
	case err != nil:
		return 0, err
	case w.rowDeleted, left <= 0, h.client != "" && w.sess.store.dir.isDead(h.client):
		return 0, errChanged
	}
	w.sess.notifier.watchHolder(w.listener, livenessFile(h.client))
	return left, nil
}

// sleep blocks for d or until a notification arrives.
func (w *waiter) sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-w.listener.signal:
		return nil
	case <-w.listener.death:
		w.delay, w.holderExiting = flockReleaseDelay, true
		return nil
	case <-w.sess.store.done:
		return driver.ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}
