//go:build soak && unix

package stall

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

type store struct {
	stores.Store
	bound     time.Duration // the longest delay in docs/reference/guarantees.md
	mutexOnly bool          // it has no read-write locks and no semaphores
}

// boundedStores returns the stores that have a queue, and limit the delay to a fixed time.
func boundedStores() (list []store) {
	const bound = 6 * time.Second
	for _, s := range stores.Without(stores.Quorum) {
		switch s.Name {
		case "zookeeper": // A failed waiter keeps its place until its session ends.
		case "sqlite":
			list = append(list, store{Store: s, bound: 8 * time.Second})
		default:
			list = append(list, store{Store: s, bound: bound})
		}
	}
	return append(list, store{Store: stores.Named("redis").Variant("redis-string", "layout=string"), bound: bound, mutexOnly: true})
}

// boundFor returns the longest delay in a row. Where writes are scarce, a fair ticket lasts
// for its TTL, which is at least the limit of 30 s in every row.
func (s store) boundFor(r row) time.Duration {
	if s.Has(stores.Conditional) && r.failing.isFair() {
		return 32 * time.Second
	}
	return s.bound
}

// tickets returns the least number of tickets that n waiters in a row have.
func (s store) tickets(r row, n int) int {
	switch {
	case r.failing.isFair():
		return n
	case s.Has(stores.Polling):
		return 0
	case s.Has(stores.Conditional): // The plain waiters of a process share one.
		return 1 + (n-1)/s.waitersPerProcess()
	}
	return n
}

// waitersPerProcess is more than one where a hundred clients would overload a small machine.
func (s store) waitersPerProcess() int {
	if s.Has(stores.Polling) || s.Has(stores.Conditional) {
		return 10
	}
	return 1
}

func open(t *testing.T, url string) *holdfast.Client {
	c, err := holdfast.Open(t.Context(), url, nil)
	servertest.Check(t, err)
	t.Cleanup(func() { c.Close(t.Context()) }) // canceled by then, so it does not wait for leases
	return c
}

// outsideWrites calls f while no other process is inside a write to the SQLite store in dir.
// A client takes this lock before each write; see docs/reference/formats.md.
func outsideWrites(t *testing.T, dir string, f func()) {
	file, err := os.OpenFile(filepath.Join(dir, "locks.db"), os.O_RDWR, 0)
	servertest.Check(t, err)
	t.Cleanup(func() { file.Close() }) // closing it earlier would drop this process's SQLite locks
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: 1<<30 + 512, Len: 1}
	servertest.Check(t, syscall.FcntlFlock(file.Fd(), syscall.F_SETLKW, &lock))
	f()
	lock.Type = syscall.F_UNLCK
	servertest.Check(t, syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &lock))
}
