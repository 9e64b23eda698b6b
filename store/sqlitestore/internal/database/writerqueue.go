package database

import (
	"os"
	"sync"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filelock"
)

// writerQueue lets writers that find the database locked sleep in a flock of the
// directory, so that only one of them polls quickly. Hundreds of polling processes would
// leave no CPU time to the one that is writing. The queue excludes nobody: its first
// process may be stopped, so the others still poll slowly.
type writerQueue struct {
	dir string

	mu      sync.Mutex    // guards the following
	first   chan struct{} // non-nil between join and leave
	locked  *os.File      // the directory, while this writer is first
	blocked bool          // a goroutine is waiting for the flock
}

// join returns a channel that is closed when the caller is first, or if the queue does not
// work. The caller must call leave before the next join.
func (q *writerQueue) join() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.first = make(chan struct{})
	if q.blocked {
		return q.first
	}
	f, err := filelock.OpenDir(q.dir)
	if err == nil {
		if ok, err := filelock.TryExclusive(f); !ok && err == nil {
			q.blocked = true
			go q.wait(f)
			return q.first
		}
		q.locked = f
	}
	close(q.first)
	return q.first
}

// wait cannot be canceled. After leave, it serves the next join or passes the flock on.
func (q *writerQueue) wait(f *os.File) {
	filelock.AwaitExclusive(f)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.blocked = false
	if q.first == nil {
		filelock.UnlockAndClose(f)
		return
	}
	q.locked = f
	close(q.first)
}

// leave undoes join, if it was called.
func (q *writerQueue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.locked != nil {
		filelock.UnlockAndClose(q.locked)
	}
	q.first, q.locked = nil, nil
}
