package sqlitestore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"time"

	_ "modernc.org/sqlite" // registers the database/sql driver "sqlite"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

const (
	// busyTimeout is the longest wait for SQLite's write lock.
	busyTimeout = 10 * time.Second
	// cleanupTimeout limits that wait for best-effort cleanup.
	cleanupTimeout = time.Second
	// minBackoff and maxBackoff limit the delay between attempts. SQLite has no way to
	// block on the lock, and its own busy handler cannot be canceled.
	minBackoff = 50 * time.Microsecond
	maxBackoff = 5 * time.Millisecond
	// timerResolution is how long an idle Go program sleeps for any shorter timer.
	timerResolution = time.Millisecond
	// These limits apply instead behind others in the writerQueue.
	minQueuedBackoff = 50 * time.Millisecond
	maxQueuedBackoff = time.Second
	// maxOpeningBackoff applies while a connection is set up.
	maxOpeningBackoff = 250 * time.Millisecond
)

// A priority says how a call waits while the database is locked.
type priority uint8

const (
	routine priority = iota // in the writerQueue
	urgent                  // by polling, because a hold depends on the call
	opening                 // by polling less often, because costly attempts starve the lock's holder
)

// errReplaced means that the path no longer refers to the open database.
var errReplaced = errors.New("the database was deleted or replaced")

// database is an open SQLite file. It uses a single connection, because SQLite allows
// only one writer and goroutines queue more efficiently on a channel than on SQLite's
// lock.
type database struct {
	path    string
	guard   *guard
	writers writerQueue
	pool    *sql.DB
	conn    *sql.Conn
	files   [3]os.FileInfo  // the files that were opened, in the order of fileSuffixes
	sem     chan struct{}   // semaphore that guards conn
	closed  chan struct{}   // closed by close
	done    <-chan struct{} // closed when the Store is closed
	q       queries
	uses    int // number of reads and transactions, for tests; guarded by sem
}

// fileSuffixes identifies the files of an open database: the main file, the
// write-ahead log and its index. Processes see each other's locks only if they share
// all three.
var fileSuffixes = [3]string{"", "-wal", "-shm"}

// openDatabase opens the existing database file in dir, and initializes it if it is empty.
func openDatabase(ctx context.Context, dir statedir.Dir, done <-chan struct{}) (*database, error) {
	path := dir.DatabasePath()
	before, err := os.Lstat(path)
	if err != nil {
		return nil, wrapOpenError(path, err)
	}
	if !before.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: %s is not a regular file; remove it", driver.ErrRefused, path)
	}
	d := &database{path: path, sem: make(chan struct{}, 1), closed: make(chan struct{}), done: done}
	d.writers.dir = dir.Path
	if d.guard, err = acquireGuard(path, before); err != nil {
		return nil, err
	}
	if err := d.connect(ctx); err != nil {
		return nil, d.guard.release(func() error { return err })
	}
	if err := d.retry(ctx, done, opening, d.setUp); err != nil {
		_ = d.close(ctx)
		return nil, err
	}
	// If the path refers to the same file before and after, SQLite opened that file.
	d.files[0] = before
	for i := 1; i < len(fileSuffixes) && err == nil; i++ {
		d.files[i], err = os.Lstat(path + fileSuffixes[i])
	}
	if err != nil || d.replaced() {
		_ = d.close(ctx)
		return nil, replacedWhileOpening(path)
	}
	return d, nil
}

func (d *database) connect(ctx context.Context) error {
	dsn := url.URL{Scheme: "file", Path: d.path, RawQuery: "mode=rw"}
	pool, err := sql.Open("sqlite", dsn.String())
	if err != nil {
		return wrapSQLiteError(d.path, err)
	}
	conn, err := pool.Conn(ctx)
	if err != nil {
		_ = pool.Close()
		if ctx.Err() != nil {
			return interrupted(d.path, "opening the database", err)
		}
		return wrapSQLiteError(d.path, err)
	}
	d.pool, d.conn = pool, conn
	d.q = queries{conn: conn, stmts: map[string]*sql.Stmt{}}
	return nil
}

// write runs fn in a transaction that holds the write lock from the start. It returns
// driver.ErrClosed if the store is closed while it waits.
func (d *database) write(ctx context.Context, fn func(*queries) error) error {
	return d.transact(ctx, d.done, routine, fn)
}

// writeAs is like write, with the given priority.
func (d *database) writeAs(ctx context.Context, p priority, fn func(*queries) error) error {
	return d.transact(ctx, d.done, p, fn)
}

// writeCleanup is like write, but also works after the store is closed.
func (d *database) writeCleanup(ctx context.Context, fn func(*queries) error) error {
	return d.transact(ctx, nil, routine, fn)
}

func (d *database) transact(ctx context.Context, done <-chan struct{}, p priority, fn func(*queries) error) error {
	if err := d.lockConn(ctx, done); err != nil {
		return err
	}
	defer d.unlockConn()
	defer d.writers.leave()
	if err := d.retry(ctx, done, p, d.begin); err != nil {
		return err
	}
	defer d.guard.unlockWrites()
	if err := fn(&d.q); err != nil {
		_ = d.q.exec("rollback") // SQLite may have rolled back already
		return wrapSQLiteError(d.path, err)
	}
	return d.commit()
}

// begin takes the guard's write lock and starts a transaction.
func (d *database) begin() error {
	if d.replaced() {
		return errReplaced
	}
	if err := d.guard.lockWrites(); err != nil {
		return err
	}
	err := d.q.exec("begin")
	if err != nil {
		d.guard.unlockWrites()
	}
	return err
}

// commit cannot be canceled, so its outcome is known unless the disk fails.
func (d *database) commit() error {
	err := d.q.exec("commit")
	if err == nil {
		return nil
	}
	_ = d.q.exec("rollback")
	return wrapCommitError(d.path, err)
}

// flush writes all commits to the disk, so that they survive a power failure. Unlike SQLite's
// own synchronous mode, it does not block other writers. SQLite holds no locks on the log, so
// it is safe to open.
func (d *database) flush() error {
	f, err := statedir.Open(d.path+"-wal", os.O_RDWR)
	if err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	if err != nil {
		return fmt.Errorf("%w: %w", driver.ErrUnknown, err)
	}
	return nil
}

// read runs fn, which must not write.
func (d *database) read(ctx context.Context, fn func(*queries) error) error {
	return d.readUntil(ctx, d.done, fn)
}

// readUntil is like read, but stops waiting when done is closed, not the store.
func (d *database) readUntil(ctx context.Context, done <-chan struct{}, fn func(*queries) error) error {
	if err := d.lockConn(ctx, done); err != nil {
		return err
	}
	defer d.unlockConn()
	if d.replaced() {
		return errReplaced
	}
	return d.retry(ctx, done, urgent, func() error { return fn(&d.q) })
}

// retry calls fn until the database is no longer locked by another process. A routine
// caller must leave d.writers afterwards.
func (d *database) retry(ctx context.Context, done <-chan struct{}, p priority, fn func() error) error {
	err := fn()
	if !isBusy(err) {
		return wrapSQLiteError(d.path, err)
	}
	ctx, cancel := context.WithTimeout(ctx, busyTimeout)
	defer cancel()
	var first <-chan struct{}
	blocker := -1 // not looked up until the wait outlasts a short write
	delay, limit := minBackoff, maxBackoff
	switch p {
	case routine:
		first, delay, limit = d.writers.join(), minQueuedBackoff, maxQueuedBackoff
	case opening:
		delay, limit = timerResolution, maxOpeningBackoff
	}
	for ; isBusy(err); delay = min(2*delay, limit) {
		if delay < timerResolution/2 {
			bootclock.SleepThread(delay)
			err = fn()
			continue
		}
		if blocker < 0 {
			blocker = d.guard.blocker()
		}
		t := time.NewTimer(delay/2 + rand.N(delay))
		select {
		case <-first:
			t.Stop()
			first, delay, limit = nil, minBackoff/2, maxBackoff
			err = fn()
		case <-t.C:
			err = fn()
		case <-done:
			t.Stop()
			return driver.ErrClosed
		case <-ctx.Done():
			t.Stop()
			if blocker == 0 || d.guard.blocker() != blocker {
				return lockerr.WithSetting(busyError(d.path, ctx.Err()), busyLimit.Setting)
			}
			return lockerr.WithSetting(lockedError(d.path, blocker, ctx.Err()), busyLimit.Setting)
		}
	}
	return wrapSQLiteError(d.path, err)
}

func (d *database) lockConn(ctx context.Context, done <-chan struct{}) error {
	if err := ctx.Err(); err != nil {
		return interrupted(d.path, "waiting for the database", err)
	}
	select {
	case d.sem <- struct{}{}:
		d.uses++
		return nil
	case <-done:
		return driver.ErrClosed
	case <-d.closed:
		return errReplaced
	case <-ctx.Done():
		if pid := d.guard.blocker(); pid != 0 { // the call ahead is waiting for that process
			return lockedError(d.path, pid, ctx.Err())
		}
		return interrupted(d.path, "waiting for the database", ctx.Err())
	}
}

func (d *database) unlockConn() { <-d.sem }

// replaced reports whether any database file was deleted or replaced. It must not open
// the files, because closing them would drop SQLite's POSIX locks.
func (d *database) replaced() bool {
	for i, suffix := range fileSuffixes {
		now, err := os.Lstat(d.path + suffix)
		if err != nil || !os.SameFile(d.files[i], now) {
			return true
		}
	}
	return false
}

// close waits for any call in progress and closes the database. Later calls return
// errReplaced or driver.ErrClosed.
func (d *database) close(ctx context.Context) error {
	close(d.closed)
	select {
	case d.sem <- struct{}{}: // never released
	default:
		select {
		case d.sem <- struct{}{}:
		case <-ctx.Done():
			return interrupted(d.path, "closing the database", ctx.Err())
		}
	}
	return d.guard.release(func() error {
		d.q.close()
		_ = d.conn.Close()
		return d.pool.Close()
	})
}
