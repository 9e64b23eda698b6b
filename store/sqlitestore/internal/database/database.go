// Package database opens the store's SQLite database and runs transactions on it.
//
// It creates the schema, waits for the write lock, notices when the files are replaced, and
// turns SQLite's errors into those of package driver. The statements are the files in the sql
// directory, and callers run them by name.
package database

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"time"

	_ "modernc.org/sqlite" // registers the database/sql driver "sqlite"
	codes "modernc.org/sqlite/lib"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// BusyTimeout is the longest wait for SQLite's write lock.
const BusyTimeout = 10 * time.Second

// BusyLimit is BusyTimeout with the name that errors give it.
var BusyLimit = lockerr.Limit{Duration: BusyTimeout, Setting: "the fixed limit for a busy database"}

const (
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

// A Priority says how a call waits while the database is locked.
type Priority uint8

const (
	Routine Priority = iota // in the writerQueue
	Urgent                  // by polling, because a hold depends on the call
	opening                 // by polling less often, because costly attempts starve the lock's holder
)

// A DB is an open SQLite file. It is safe for concurrent use. It has a single connection,
// because SQLite allows only one writer and goroutines queue more efficiently on a channel
// than on SQLite's lock.
type DB struct {
	path    string
	guard   *guard
	ready   bool // guard.markReady was called
	writers writerQueue
	pool    *sql.DB
	conn    *sql.Conn
	files   [3]os.FileInfo  // the files that were opened, in the order of fileSuffixes
	sem     chan struct{}   // semaphore that guards conn
	closed  chan struct{}   // closed by Close
	done    <-chan struct{} // closed when the Store is closed
	pending memberQueue

	// sem also guards these fields.
	q         Queries
	groupTime time.Duration // the constant, except in tests
	pauseEnd  time.Time     // the next group starts no earlier
	uses      int           // number of reads and transactions, for tests
}

// fileSuffixes identifies the files of an open database: the main file, the
// write-ahead log and its index. Processes see each other's locks only if they share
// all three.
var fileSuffixes = [3]string{"", "-wal", "-shm"}

// Open opens the existing database file in dir, and initializes it if it is empty.
// The store closes done when it is closed, which ends the waits of most calls.
func Open(ctx context.Context, dir statedir.Dir, done <-chan struct{}) (*DB, error) {
	path := dir.DatabasePath()
	before, err := statedir.Identify(path)
	if err != nil {
		return nil, wrapOpenError(path, err)
	}
	if !before.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: %s is not a regular file; remove it", driver.ErrRefused, path)
	}
	d := &DB{path: path, sem: make(chan struct{}, 1), closed: make(chan struct{}), done: done, groupTime: groupTime}
	d.writers.dir = dir.Path
	if d.guard, err = acquireGuard(path, before); err != nil {
		return nil, err
	}
	if err := d.connect(ctx); err != nil {
		return nil, d.guard.release(false, func() error { return err })
	}
	if err := d.retry(ctx, done, opening, d.setUp); err != nil {
		_ = d.Close(ctx)
		return nil, err
	}
	d.guard.markReady()
	d.ready = true
	// If the path refers to the same file before and after, SQLite opened that file.
	d.files[0] = before
	for i := 1; i < len(fileSuffixes) && err == nil; i++ {
		d.files[i], err = statedir.Identify(path + fileSuffixes[i])
	}
	if err != nil || d.Replaced() {
		_ = d.Close(ctx)
		return nil, replacedWhileOpening(path)
	}
	return d, nil
}

// View runs fn, which must not write, on a connection of its own. It does not wait for writers.
func View(ctx context.Context, dir statedir.Dir, done <-chan struct{}, fn func(*Queries) error) error {
	d, err := Open(ctx, dir, done)
	if err != nil {
		return err
	}
	defer d.Close(ctx)
	return d.retry(ctx, d.done, Urgent, func() error { return fn(&d.q) })
}

func (d *DB) connect(ctx context.Context) error {
	dsn := url.URL{Scheme: "file", Opaque: url.PathEscape(d.path), RawQuery: "mode=rw"} // in Path, a drive would become a host
	pool, err := sql.Open("sqlite", dsn.String())
	if err != nil {
		return wrapSQLiteError(d.path, err)
	}
	conn, err := pool.Conn(ctx)
	if err != nil {
		_ = pool.Close()
		if ctx.Err() != nil {
			return Interrupted(d.path, "opening the database", err)
		}
		return wrapSQLiteError(d.path, err)
	}
	d.pool, d.conn = pool, conn
	d.q = Queries{conn: conn, stmts: map[string]*sql.Stmt{}}
	return nil
}

// Write runs fn in a transaction that holds the write lock from the start. It returns
// driver.ErrClosed if the store is closed while it waits.
func (d *DB) Write(ctx context.Context, fn func(*Queries) error) error {
	return d.writeAlone(ctx, d.done, Routine, fn)
}

// WriteAs is like Write, with the given priority.
func (d *DB) WriteAs(ctx context.Context, p Priority, fn func(*Queries) error) error {
	return d.writeAlone(ctx, d.done, p, fn)
}

// WriteCleanup is like Write, but also works after the store is closed.
func (d *DB) WriteCleanup(ctx context.Context, fn func(*Queries) error) error {
	return d.writeAlone(ctx, nil, Routine, fn)
}

func (d *DB) writeAlone(ctx context.Context, done <-chan struct{}, p Priority, fn func(*Queries) error) error {
	if err := d.lockConn(ctx, done, nil); err != nil {
		return err
	}
	defer d.unlockConn()
	return d.transact(ctx, done, p, fn)
}

// transact runs fn in a write transaction. The caller must have the connection.
func (d *DB) transact(ctx context.Context, done <-chan struct{}, p Priority, fn func(*Queries) error) error {
	d.uses++
	defer d.writers.leave()
	if err := d.retry(ctx, done, p, d.begin); err != nil {
		return err
	}
	defer d.guard.unlockWrites()
	if err := fn(&d.q); err != nil {
		_ = d.q.Exec("rollback") // SQLite may have rolled back already
		return wrapSQLiteError(d.path, err)
	}
	return d.commit()
}

// begin takes the guard's write lock and starts a transaction.
func (d *DB) begin() error {
	if d.Replaced() {
		return ErrReplaced
	}
	if err := d.guard.lockWrites(); err != nil {
		return err
	}
	err := d.q.Exec("begin")
	if err != nil {
		d.guard.unlockWrites()
	}
	return err
}

// commit cannot be canceled, so its outcome is known unless the disk fails.
func (d *DB) commit() error {
	err := d.q.Exec("commit")
	if err == nil {
		return nil
	}
	_ = d.q.Exec("rollback")
	if resultCode(err) == codes.SQLITE_IOERR {
		return fmt.Errorf("%w: %s: %w", driver.ErrUnknown, d.path, err)
	}
	return wrapSQLiteError(d.path, err)
}

// Flush writes all commits to the disk, so that they survive a power failure. Unlike SQLite's
// own synchronous mode, it does not block other writers. SQLite holds no locks on the log, so
// it is safe to open.
func (d *DB) Flush() error {
	f, err := statedir.Open(d.path+"-wal", os.O_RDWR)
	if err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	if err != nil {
		return fmt.Errorf("%w: %w", driver.ErrUnknown, err)
	}
	return nil
}

// Read runs fn, which must not write.
func (d *DB) Read(ctx context.Context, fn func(*Queries) error) error {
	if err := d.lockConn(ctx, d.done, nil); err != nil {
		return err
	}
	defer d.unlockConn()
	d.uses++
	if d.Replaced() {
		return ErrReplaced
	}
	return d.retry(ctx, d.done, Urgent, func() error { return fn(&d.q) })
}

// retry calls fn until the database is no longer locked by another process. A Routine
// caller must leave d.writers afterwards.
func (d *DB) retry(ctx context.Context, done <-chan struct{}, p Priority, fn func() error) error {
	err := fn()
	if !isBusy(err) {
		return wrapSQLiteError(d.path, err)
	}
	ctx, cancel := context.WithTimeout(ctx, BusyTimeout)
	defer cancel()
	var first <-chan struct{}
	blocker := -1 // not looked up until the wait outlasts a short write
	delay, limit := minBackoff, maxBackoff
	switch p {
	case Routine:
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
		select {
		case <-first:
			first, delay, limit = nil, minBackoff/2, maxBackoff
			err = fn()
		case <-time.After(task.Jitter(delay)):
			err = fn()
		case <-done:
			return driver.ErrClosed
		case <-ctx.Done():
			return lockerr.WithSetting(waitError(d.path, blocker, d.guard.blocker(), ctx.Err()), BusyLimit.Setting)
		}
	}
	return wrapSQLiteError(d.path, err)
}

// lockConn waits for the connection. It returns errJoined if joined is closed first.
func (d *DB) lockConn(ctx context.Context, done, joined <-chan struct{}) error {
	if err := ctx.Err(); err != nil {
		return Interrupted(d.path, "waiting for the database", err)
	}
	select {
	case d.sem <- struct{}{}:
		return nil
	case <-joined:
		return errJoined
	case <-done:
		return driver.ErrClosed
	case <-d.closed:
		return ErrReplaced
	case <-ctx.Done():
		if pid := d.guard.blocker(); pid != 0 { // the call ahead is waiting for that process
			return lockedError(d.path, pid, ctx.Err())
		}
		return Interrupted(d.path, "waiting for the database", ctx.Err())
	}
}

func (d *DB) unlockConn() { <-d.sem }

// Replaced reports whether any database file was deleted or replaced. It must not open
// the files, because closing them would drop SQLite's POSIX locks.
func (d *DB) Replaced() bool {
	for i, suffix := range fileSuffixes {
		now, err := statedir.Identify(d.path + suffix)
		if err != nil || !os.SameFile(d.files[i], now) {
			return true
		}
	}
	return false
}

// Close waits for any call in progress and closes the database. Later calls return
// ErrReplaced or driver.ErrClosed.
func (d *DB) Close(ctx context.Context) error {
	close(d.closed)
	select {
	case d.sem <- struct{}{}: // never released
	default:
		select {
		case d.sem <- struct{}{}:
		case <-ctx.Done():
			return Interrupted(d.path, "closing the database", ctx.Err())
		}
	}
	return d.guard.release(d.ready, func() error {
		d.q.close()
		_ = d.conn.Close()
		return d.pool.Close()
	})
}
