package sqlitestore

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
)

// session is an open state directory. It ends when the Store is closed, or when the
// directory or database is found to have been replaced.
type session struct {
	clock    clock
	db       *database
	liveness *liveness
	notifier *notifier
	waits    *waitSet
	touches  fileSignals
	store    *Store
}

// lockSession serializes opening and closing sessions.
func (s *Store) lockSession(ctx context.Context) error {
	select {
	case s.sessionSem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return interrupted(s.dir.path, "opening the store", ctx.Err())
	}
}

func (s *Store) unlockSession() { <-s.sessionSem }

// session returns the current session, opening one if necessary.
func (s *Store) session(ctx context.Context) (*session, error) {
	if s.isClosed() {
		return nil, driver.ErrClosed
	}
	if sess := s.current.Load(); sess != nil {
		return sess, nil
	}
	if err := s.lockSession(ctx); err != nil {
		return nil, err
	}
	defer s.unlockSession()
	if sess := s.current.Load(); sess != nil || s.isClosed() {
		return s.session(ctx)
	}
	sess, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	s.current.Store(sess)
	return sess, nil
}

// discardSession closes a session whose database was deleted or replaced.
func (s *Store) discardSession(ctx context.Context, old *session) {
	if s.lockSession(ctx) != nil {
		return
	}
	defer s.unlockSession()
	if s.current.CompareAndSwap(old, nil) {
		_ = old.close(ctx)
	}
}

// withSession runs fn in the current session. If the database has been replaced, it
// retries once in a new session.
func (s *Store) withSession(ctx context.Context, fn func(*session) error) error {
	for retry := true; ; retry = false {
		sess, err := s.session(ctx)
		if err != nil {
			return err
		}
		err = fn(sess)
		if !errors.Is(err, errReplaced) {
			return err
		}
		s.discardSession(ctx, sess)
		if !retry {
			return fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
		}
	}
}

// open prepares the directory and registers this client. The liveness file must exist
// before the client's row.
func (s *Store) open(ctx context.Context) (sess *session, err error) {
	sess = &session{store: s}
	if sess.clock, err = newClock(); err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrRefused, err)
	}
	if err := s.dir.prepare(); err != nil {
		return nil, wrapFileError(err)
	}
	if err := s.dir.createDatabase(); err != nil {
		return nil, wrapFileError(err)
	}
	s.dir.recordDefault()
	if sess.liveness, err = s.dir.createLiveness(); err != nil {
		return nil, wrapFileError(err)
	}
	sess.notifier = &notifier{dir: s.dir, ownFile: livenessFile(sess.liveness.id), dispatch: sess.onFile, notify: s.notify}
	sess.waits = newWaitSet(sess)
	sess.db, err = openDatabase(ctx, s.dir, s.done)
	if err == nil {
		err = sess.register(ctx)
	}
	if err != nil {
		sess.abandon()
		return nil, err
	}
	return sess, nil
}

func (sess *session) register(ctx context.Context) error {
	i := sess.store.info
	var started int64
	if !i.Started.IsZero() {
		started = i.Started.UnixMilli()
	}
	var sweep bool
	err := sess.db.write(ctx, func(q *queries) (err error) {
		if err := q.extendSchema(); err != nil {
			return err
		}
		if sweep, err = q.claimSweep(); err != nil {
			return err
		}
		if err := q.exec("insert_client", sess.liveness.id, i.ID, i.Host, i.PID, i.Program, i.Label, started); err != nil {
			return err
		}
		return sess.testWrite(q)
	})
	if err == nil && sweep {
		sess.sweep(ctx)
	}
	return err
}

// onFile handles an event of the notifier.
func (sess *session) onFile(file string) {
	if file == "" {
		sess.waits.checkAll()
	}
	if file == "" || file == sess.notifier.ownFile {
		sess.notifyRevoked()
	}
	sess.waits.onFile(file)
	sess.touches.signal(file)
}

// isDead reports whether id names another client that is known to be dead.
func (sess *session) isDead(id string) bool {
	return id != "" && id != sess.liveness.id && sess.store.dir.isDead(id)
}

// abandon undoes a failed open.
func (sess *session) abandon() {
	sess.liveness.discard()
	sess.notifier.close()
	if sess.db != nil {
		_ = sess.db.close(context.Background())
	}
}

// close ends the session. Unreleased holds must last until they expire, because their
// owner may still be working. close therefore keeps their rows and removes the
// liveness file, without which other clients cannot declare this one dead.
func (sess *session) close(ctx context.Context) error {
	defer sess.touches.signal("") // WaitValue continues in the next session
	sess.waits.close()
	sess.notifier.close()
	cleanupCtx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	err := sess.db.writeCleanup(cleanupCtx, func(q *queries) error {
		deleted, err := q.execCount("delete_client_if_idle", sess.liveness.id, sess.clock.boot, sess.clock.now())
		if err != nil || deleted > 0 {
			return err
		}
		if err := q.exec("close_shares", sess.liveness.id); err != nil {
			return err
		}
		if err := q.exec("delete_client_tickets", sess.liveness.id); err != nil {
			return err
		}
		return q.exec("delete_client_waiters", sess.liveness.id)
	})
	if err != nil && sess.mayHaveShares(ctx) {
		sess.liveness.keepUntilExit() // an older client's sweep would delete the shares
	} else {
		sess.liveness.discard()
	}
	return sess.db.close(ctx)
}

// mayHaveShares works after the store is closed, and while another process writes.
func (sess *session) mayHaveShares(ctx context.Context) (found bool) {
	err := sess.db.readUntil(ctx, nil, func(q *queries) (err error) {
		found, err = q.row("client_shares", []any{sess.liveness.id}, new(int))
		return err
	})
	return found || err != nil && !errors.Is(err, errReplaced)
}
