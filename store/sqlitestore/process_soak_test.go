//go:build soak && (linux || darwin || freebsd)

package sqlitestore_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

func TestFiftyOpenAtOnce(t *testing.T) { openAtOnce(t, 50) }

// Fifty waiting processes use almost no CPU time.
func TestWaitersSleep(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("not applicable: reads CPU time from /proc")
	}
	dir := tempDir(t)
	s := open(t, dir)
	mustTry(t, s, "n", time.Hour)
	var ps []*worker.Process
	for range 50 {
		p := start(t, dir)
		p.Want("ok", "ping") // start one at a time
		p.Send("lock n 1h")
		ps = append(ps, p)
	}
	awaitWaiters(t, s, "n", len(ps))
	before := cpuTime(t, ps)
	<-time.After(3 * time.Second)
	used := cpuTime(t, ps) - before
	t.Logf("%d waiters used %v of CPU time in 3 s", len(ps), used)
	if used > time.Second {
		t.Errorf("%d waiters used %v of CPU time in 3 s", len(ps), used)
	}
	for _, p := range ps {
		p.Kill()
	}
}

// cpuTime returns the total CPU time of the processes.
func cpuTime(t *testing.T, ps []*worker.Process) time.Duration {
	t.Helper()
	var ticks int64
	for _, p := range ps {
		b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Cmd.Process.Pid))
		if err != nil {
			t.Fatal(err)
		}
		_, after, _ := strings.Cut(string(b), ") ")
		f := strings.Fields(after)
		for _, s := range f[11:13] { // utime, stime
			n, err := strconv.ParseInt(s, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			ticks += n
		}
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}

// A hold from another boot may have a live client, as in a directory shared by virtual
// machines. It expires only after it has been unchanged for its whole TTL.
func TestOtherBootExpiryInRealTime(t *testing.T) {
	dir := tempDir(t)
	p, s := start(t, dir), open(t, dir)
	const ttl = 3 * time.Second
	p.Want("ok", "try n %v", ttl)
	reboot(t, dir)
	began := time.Now()
	mustBeBusy(t, s, "n")
	// A renewal restarts the period.
	if !staysHeld(t, s, ttl/10) {
		t.Fatalf("the lock was granted after %v of %v", time.Since(began), ttl)
	}
	execSQL(t, filepath.Join(dir, "locks.db"), "UPDATE holds SET expires = expires + 1")
	renewed := time.Now()
	if _, err := acquire(timeoutContext(t), s, request("n", time.Minute)); err != nil {
		t.Fatal(err)
	}
	if d := time.Since(renewed); d < ttl {
		t.Errorf("the lock was granted %v after a renewal, want %v at least", d, ttl)
	}
}

// staysHeld reports whether lock "n" stays held for d.
func staysHeld(t *testing.T, s driver.Store, d time.Duration) bool {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); <-time.After(5 * time.Millisecond) {
		_, err := s.Try(t.Context(), request("n", time.Minute))
		if _, ok := errors.AsType[*driver.Busy](err); !ok {
			return false
		}
	}
	return true
}
