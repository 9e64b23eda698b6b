package database

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"sync"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filelock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// A guard backs up the locks that SQLite holds on one database for this process.
//
// SQLite uses POSIX locks, which a process loses when it closes any descriptor of the
// file, for example after copying it. Other processes would then delete the log, reset
// its index or write at the same time. A guard prevents that with open file description
// locks, which survive such a close. It takes them only on Linux.
//
// Closing the guard's own descriptors would drop SQLite's locks too. All connections of
// the process therefore share one guard, which outlives them.
type guard struct {
	info    fs.FileInfo // of the main file
	writing sync.Mutex  // held together with the write lock, which does not exclude this process

	main *os.File

	// guardsMu protects these fields.
	users  int
	ready  int          // users that have called markReady
	parked func() error // closes a connection that release has left open, or is nil
	index  *os.File     // nil until the first call of pin
}

var (
	guardsMu sync.Mutex
	guards   []*guard
)

// The ranges that SQLite locks. They are part of its file format.
var (
	mainInUse   = filelock.Range{Start: 1<<30 + 2, Length: 510} // shared by all connections
	indexInUse  = filelock.Range{Start: 128, Length: 1}         // shared by all connections
	indexWriter = filelock.Range{Start: 120, Length: 1}         // exclusive during a write
)

// guardWriter is the guard's write lock in the main file, beyond SQLite's ranges. Its
// length is the process ID, which the kernel does not report for this type of lock.
var guardWriter = filelock.Range{Start: 1<<30 + 512, Length: int64(os.Getpid())}

// errLocked is the guard's equivalent of SQLITE_BUSY.
var errLocked = errors.New("the database is locked")

// lockRange locks or unlocks a part of f, or returns errLocked.
func lockRange(f *os.File, mode filelock.Mode, r filelock.Range) error {
	switch ok, err := filelock.TryRange(f, mode, r); {
	case err != nil:
		return statedir.WrapError(err)
	case !ok:
		return errLocked
	}
	return nil
}

// acquireGuard returns the guard of the main file that info describes. The caller must
// call it before it connects, and must disconnect through release.
func acquireGuard(path string, info fs.FileInfo) (*guard, error) {
	guardsMu.Lock()
	defer guardsMu.Unlock()
	for _, g := range guards {
		if os.SameFile(g.info, info) {
			g.users++
			return g, nil
		}
	}
	f, err := statedir.Open(path, os.O_RDWR)
	if err != nil {
		return nil, wrapOpenError(path, err)
	}
	if now, err := f.Stat(); err != nil || !os.SameFile(now, info) {
		_ = f.Close()
		return nil, replacedWhileOpening(path)
	}
	g := &guard{info: info, main: f, users: 1}
	guards = append(guards, g)
	return g, nil
}

// markReady records that the caller's connection keeps the log open.
func (g *guard) markReady() {
	guardsMu.Lock()
	defer guardsMu.Unlock()
	g.ready++
	g.closeParked()
}

func (g *guard) closeParked() {
	if g.parked != nil {
		_ = g.parked()
		g.parked = nil
	}
}

// release ends the caller's use of g, and closes its connection with disconnect. The flag says
// whether it has called markReady.
//
// If all other users are still connecting, the connection stays open for them. Where the guard has
// no locks, SQLite would otherwise delete the index, and pin would take that for a replacement.
func (g *guard) release(ready bool, disconnect func() error) error {
	guardsMu.Lock()
	defer guardsMu.Unlock()
	if ready {
		g.ready--
	}
	if g.users--; g.users > 0 {
		if ready && g.ready == 0 {
			g.parked = disconnect
			return nil
		}
		return disconnect()
	}
	// SQLite's last connection merges and deletes the log, which the pin would prevent.
	// That is safe as long as no other process can write.
	if g.lockWrites() == nil {
		_ = lockRange(g.main, filelock.Unlocked, mainInUse)
		if g.index != nil {
			_ = lockRange(g.index, filelock.Unlocked, indexInUse)
		}
	}
	g.closeParked()
	err := disconnect()
	guards = slices.DeleteFunc(guards, func(other *guard) bool { return other == g })
	for _, f := range []*os.File{g.index, g.main} {
		if f != nil {
			_ = lockRange(f, filelock.Unlocked, filelock.Range{}) // a child between fork and exec would keep the locks
			_ = f.Close()
		}
	}
	return err
}

// pin keeps other processes from deleting the log or resetting its index. The caller's
// connection must have opened the log.
func (g *guard) pin(path string) error {
	if runtime.GOOS == "windows" {
		return nil // SQLite keeps its locks there, and could not delete an index that the guard has open
	}
	guardsMu.Lock()
	defer guardsMu.Unlock()
	if err := lockRange(g.main, filelock.Shared, mainInUse); err != nil {
		return err
	}
	if g.index == nil {
		f, err := statedir.Open(path+"-shm", os.O_RDONLY)
		if err != nil {
			return wrapOpenError(path+"-shm", err)
		}
		g.index = f
	}
	// The connections of a process share one index, even if it has been deleted.
	if !statedir.IsFileAt(g.index, path+"-shm") {
		return replacedWhileOpening(path)
	}
	return lockRange(g.index, filelock.Shared, indexInUse)
}

// lockWrites excludes other writers until unlockWrites, or returns errLocked.
func (g *guard) lockWrites() error {
	if !g.writing.TryLock() {
		return errLocked
	}
	err := lockRange(g.main, filelock.Exclusive, guardWriter)
	if err != nil {
		g.writing.Unlock()
	}
	return err
}

func (g *guard) unlockWrites() {
	_ = lockRange(g.main, filelock.Unlocked, guardWriter)
	g.writing.Unlock()
}

// blocker returns the ID of another process that has locked the database, or 0 if there
// is none or it is in a PID namespace that this process cannot see.
func (g *guard) blocker() (pid int) {
	guardsMu.Lock()
	defer guardsMu.Unlock()
	if pid, _, ok := filelock.FindExclusive(g.index, indexWriter); ok {
		return max(pid, 0)
	}
	pid, r, _ := filelock.FindExclusive(g.main, filelock.Range{})
	if r.Start == guardWriter.Start && r != guardWriter {
		return int(r.Length)
	}
	return max(pid, 0)
}
