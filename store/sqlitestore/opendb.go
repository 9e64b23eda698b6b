package sqlitestore

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// An openDB is an open database in which this client is registered, together with the
// client's files and waiters. It is closed with the Store, or when the directory or database
// is found to have been replaced.
type openDB struct {
	clock    bootclock.Clock
	db       *database.DB
	liveness *liveness.File
	notifier *filewatch.Notifier
	waits    *waitSet
	touches  filewatch.Signals
	store    *Store

	nextGrant int64 // see change.pace; used only in transactions
}

// lockCurrent serializes changes to s.current.
func (s *Store) lockCurrent(ctx context.Context) error {
	select {
	case s.currentSem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return database.Interrupted(s.dir.Path, "opening the store", ctx.Err())
	}
}

func (s *Store) unlockCurrent() { <-s.currentSem }

// currentDB returns the current database, opening it if necessary.
func (s *Store) currentDB(ctx context.Context) (*openDB, error) {
	if s.isClosed() {
		return nil, driver.ErrClosed
	}
	if odb := s.current.Load(); odb != nil {
		return odb, nil
	}
	if err := s.lockCurrent(ctx); err != nil {
		return nil, err
	}
	defer s.unlockCurrent()
	if odb := s.current.Load(); odb != nil || s.isClosed() {
		return s.currentDB(ctx)
	}
	odb, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	s.current.Store(odb)
	return odb, nil
}

// discardDB closes a database that was deleted or replaced.
func (s *Store) discardDB(ctx context.Context, old *openDB) {
	if s.lockCurrent(ctx) != nil {
		return
	}
	defer s.unlockCurrent()
	if s.current.CompareAndSwap(old, nil) {
		_ = old.close(ctx)
	}
}

// withDB runs fn on the current database. If that has been replaced, it opens the new
// one and retries once.
func (s *Store) withDB(ctx context.Context, fn func(*openDB) error) error {
	for retry := true; ; retry = false {
		odb, err := s.currentDB(ctx)
		if err != nil {
			return err
		}
		err = fn(odb)
		if !errors.Is(err, database.ErrReplaced) {
			return err
		}
		s.discardDB(ctx, odb)
		if !retry {
			return fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
		}
	}
}

// newClock returns the machine's clock, or the reason that the store cannot work here.
func newClock() (bootclock.Clock, error) {
	if err := statedir.CheckPlatform(); err != nil {
		return bootclock.Clock{}, err
	}
	c, err := bootclock.New()
	if err != nil {
		return c, fmt.Errorf("%w: %w", driver.ErrRefused, err)
	}
	return c, nil
}

// open prepares the directory and registers this client. The liveness file must exist
// before the client's row.
func (s *Store) open(ctx context.Context) (odb *openDB, err error) {
	odb = &openDB{store: s}
	if odb.clock, err = newClock(); err != nil {
		return nil, err
	}
	if err := s.dir.Prepare(); err != nil {
		return nil, statedir.WrapError(err)
	}
	if err := s.dir.CreateDatabase(); err != nil {
		return nil, statedir.WrapError(err)
	}
	s.dir.RecordDefault()
	create := liveness.Create
	if s.info.Proxy {
		create = liveness.CreateProxy
	}
	if odb.liveness, err = create(s.dir); err != nil {
		return nil, statedir.WrapError(err)
	}
	odb.notifier = filewatch.NewNotifier(s.dir, liveness.FileName(odb.liveness.ID), odb.onFile, s.notify)
	odb.waits = newWaitSet(odb)
	odb.db, err = database.Open(ctx, s.dir, s.closed.Done())
	if err == nil {
		err = odb.register(ctx)
	}
	if err != nil {
		odb.abandon()
		return nil, err
	}
	return odb, nil
}

func (odb *openDB) register(ctx context.Context) error {
	i := odb.store.info
	var started int64
	if !i.Started.IsZero() {
		started = i.Started.UnixMilli()
	}
	var sweep bool
	err := odb.db.Write(ctx, func(q *database.Queries) (err error) {
		if err := q.ExtendSchema(); err != nil {
			return err
		}
		if sweep, err = claimSweep(q); err != nil {
			return err
		}
		if err := q.Exec("insert_client", odb.liveness.ID, i.ID, i.Host, i.PID, i.Program, i.Label, started); err != nil {
			return err
		}
		return odb.testWrite(q)
	})
	if err == nil && sweep {
		odb.sweep(ctx)
	}
	return err
}

// onFile handles an event of the notifier.
func (odb *openDB) onFile(file string) {
	if file == "" {
		odb.waits.checkAll()
	}
	if file == "" || file == liveness.FileName(odb.liveness.ID) {
		odb.notifyRevoked()
	}
	odb.waits.onFile(file)
	odb.touches.Signal(file)
}

// isDead reports whether id names another client that is known to be dead.
func (odb *openDB) isDead(id string) bool {
	return id != "" && id != odb.liveness.ID && liveness.IsDead(odb.store.dir, id)
}

// abandon undoes a failed open.
func (odb *openDB) abandon() {
	odb.liveness.Discard()
	odb.notifier.Close()
	if odb.db != nil {
		_ = odb.db.Close(context.Background())
	}
}

// close closes the database. Unreleased holds must last until they expire, because their
// owner may still be working. close therefore keeps their rows and removes the
// liveness file, without which other clients cannot declare this one dead.
func (odb *openDB) close(ctx context.Context) error {
	defer odb.touches.Signal("") // WaitValue continues in the next database
	odb.waits.close()
	odb.notifier.Close()
	cleanupCtx, cancel := context.WithTimeout(ctx, odb.store.timing.cleanup)
	defer cancel()
	// If this fails, the rows stay until they expire, because a sweep keeps a client that holds anything.
	_ = odb.db.WriteCleanup(cleanupCtx, func(q *database.Queries) error {
		deleted, err := q.ExecCount("delete_client_if_idle", odb.liveness.ID, odb.clock.Boot, odb.clock.Now())
		if err != nil || deleted > 0 {
			return err
		}
		if err := q.Exec("close_shares", odb.liveness.ID); err != nil {
			return err
		}
		return q.Exec("delete_client_tickets", odb.liveness.ID)
	})
	odb.liveness.Discard()
	return odb.db.Close(ctx)
}
