//go:build soak && unix

package stall

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/internal/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/internal/testutil/pgtest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
)

type store struct {
	name  string
	bound time.Duration
	start func(*testing.T) (url string)

	mutexOnly bool // it has no read-write locks and no semaphores
	polls     bool // its clients poll, and only fair calls take tickets
}

// waitersPerProcess is more than one where a hundred clients would overload a small machine.
func (s store) waitersPerProcess() int {
	if s.polls {
		return 10
	}
	return 1
}

var stores = []store{
	{name: "sqlite", bound: 8 * time.Second, start: func(t *testing.T) string { return "sqlite:" + t.TempDir() }},
	{name: "redis-hash", bound: 6 * time.Second, start: startRedis},
	{name: "redis-string", bound: 6 * time.Second, mutexOnly: true, start: func(t *testing.T) string {
		return startRedis(t) + "?layout=string"
	}},
	{name: "etcd", bound: 6 * time.Second, start: func(t *testing.T) string {
		return etcdtest.Start(t, etcdtest.Options{}).URL(t)
	}},
	{name: "postgres", bound: 6 * time.Second, polls: true, start: func(t *testing.T) string {
		return pgtest.Start(t, pgtest.Options{}).URL(t)
	}},
	{name: "mysql", bound: 6 * time.Second, polls: true, start: func(t *testing.T) string {
		return mysqltest.Start(t, mysqltest.Options{}).URL(t)
	}},
}

func startRedis(t *testing.T) string { return redistest.Start(t, redistest.Spec{}).URL() }

func open(t *testing.T, url string) *holdfast.Client {
	c, err := holdfast.Open(t.Context(), url, nil)
	servertest.Check(t, err)
	t.Cleanup(func() { c.Close(t.Context()) }) // canceled by then, so it does not wait for leases
	return c
}

// outsideWrites calls f while no other process is inside a write to the SQLite store in dir.
// A client takes this lock before each write; see docs/reference/compatibility.md.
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
