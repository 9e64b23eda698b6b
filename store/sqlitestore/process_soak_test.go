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
)

func TestFiftyOpenAtOnce(t *testing.T) { openAtOnce(t, 50) }

// TestWaitersSleep counts the CPU time of fifty processes that wait.
func TestWaitersSleep(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("not applicable: reads CPU time from /proc")
	}
	dir := folder(t)
	s := open(t, dir)
	take(t, s, "n", time.Hour)
	var ps []*process
	for range 50 {
		p := start(t, dir)
		p.want("ok", "ping") // start one at a time
		p.send("lock n 1h")
		ps = append(ps, p)
	}
	waiters(t, s, "n", len(ps))
	before := cpu(t, ps)
	<-time.After(3 * time.Second)
	used := cpu(t, ps) - before
	t.Logf("%d waiters used %v of CPU time in 3 s", len(ps), used)
	if used > time.Second {
		t.Errorf("%d waiters used %v of CPU time in 3 s", len(ps), used)
	}
	for _, p := range ps {
		p.kill()
	}
}

// cpu is the time that the processes have run.
func cpu(t *testing.T, ps []*process) time.Duration {
	t.Helper()
	var ticks int64
	for _, p := range ps {
		b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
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

// TestOtherBootIsWatched: a hold of another boot whose client seems to live, as
// in a folder that virtual machines share, is respected until it has not changed
// for its whole life.
func TestOtherBootIsWatched(t *testing.T) {
	dir := folder(t)
	p, s := start(t, dir), open(t, dir)
	const life = 3 * time.Second // and the test looks for a tenth of it
	p.want("ok", "try n %v", life)
	reboot(t, dir)
	began := time.Now()
	refused(t, s, "n")
	// A renewal begins the watch anew.
	if !watchFor(t, s, life/10) {
		t.Fatalf("it was granted after %v of %v", time.Since(began), life)
	}
	run(t, filepath.Join(dir, "locks.db"), "UPDATE holds SET expires = expires + 1")
	renewed := time.Now()
	if _, err := obtain(bounded(t), s, request("n", time.Minute)); err != nil {
		t.Fatal(err)
	}
	if d := time.Since(renewed); d < life {
		t.Errorf("it was granted %v after a renewal, want %v at least", d, life)
	}
}

// watchFor reports whether n stays taken for d.
func watchFor(t *testing.T, s driver.Store, d time.Duration) bool {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); <-time.After(5 * time.Millisecond) {
		_, err := s.Try(t.Context(), request("n", time.Minute))
		var b *driver.Busy
		if !errors.As(err, &b) {
			return false
		}
	}
	return true
}
