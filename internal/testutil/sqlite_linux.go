package testutil

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// ImitateSQLiteWriters keeps the write lock of the SQLite store in dir until stop is called.
// The lock's length, which is the writer's pid, changes as if many processes took turns.
func ImitateSQLiteWriters(t testing.TB, dir string) (stop func()) {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(dir, "locks.db"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: 1<<30 + 512}
	nextWriter := func() {
		lock.Len++
		if err := unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLKW, &lock); err != nil {
			t.Error(err)
		}
	}
	nextWriter()
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for tick := time.Tick(5 * time.Millisecond); ; nextWriter() {
			select {
			case <-tick:
			case <-done:
				return
			}
		}
	})
	stop = sync.OnceFunc(func() {
		close(done)
		wg.Wait()
		file.Close()
	})
	t.Cleanup(stop)
	return stop
}
