//go:build soak && unix

// Package pause tests holders whose process is stopped past the lease's
// deadline. It uses real processes and SIGSTOP to model pauses caused by garbage
// collectors, hypervisors and operators, during which no timer in the process
// can fire.
package pause

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// holderEnv makes the test binary run as a holder. Its value is "DIR|NAME", the
// store directory and the lock name.
const holderEnv = "HOLDFAST_PAUSE_HOLDER"

func TestMain(m *testing.M) {
	if arg := os.Getenv(holderEnv); arg != "" {
		dir, name, _ := strings.Cut(arg, "|")
		if err := runHolder(dir, name); err != nil {
			fmt.Println("error", err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// holderTTL leaves time to stop the holder before its first renewal.
const holderTTL = 6 * time.Second

// runHolder acquires the lock and polls the lease in a tight loop until it is
// lost. For each way of polling, it prints the start time of the last poll that
// reported the lock as held. It then acts like a careless program: it writes
// with its stale token and unlocks.
func runHolder(dir, name string) error {
	c, err := sqlitestore.Open(context.Background(), "sqlite:"+dir, nil)
	if err != nil {
		return err
	}
	defer c.Close(context.Background())
	l, err := c.Mutex(name, &holdfast.MutexOptions{TTL: holderTTL}).Lock(context.Background())
	if err != nil {
		return err
	}
	fmt.Println("held", l.Token())
	ctx := l.Context()
	last := map[string]int64{}
	poll := func(method string, held func() bool) bool {
		began := monotonic()
		if !held() {
			return false
		}
		last[method] = began
		return true
	}
	for allHeld := true; allHeld; {
		allHeld = poll("Err", func() bool { return ctx.Err() == nil })
		allHeld = poll("Check", func() bool { return l.Check() == nil }) && allHeld
		allHeld = poll("Cause", func() bool { return context.Cause(ctx) == nil }) && allHeld
	}
	fmt.Println("ended", last["Err"], last["Check"], last["Cause"], errors.Is(context.Cause(ctx), holdfast.ErrLost))
	fmt.Println("write", l.Token())
	fmt.Println("unlocked", errors.Is(l.Unlock(), holdfast.ErrLost))
	return nil
}

// A fencedResource accepts a write unless it has seen a greater token.
type fencedResource struct {
	highest  int64
	accepted int
}

func (r *fencedResource) write(token int64) bool {
	if token < r.highest {
		return false
	}
	r.highest = token
	r.accepted++
	return true
}

// A holder is stopped past its deadline while a second holder acquires the lock.
// After it resumes, it must never report the lock as held, whatever GOMAXPROCS
// is. The second holder must keep the lock, and a fenced resource must reject
// the stale write.
func TestStoppedHolder(t *testing.T) {
	for _, procs := range []int{1, 2} {
		t.Run(fmt.Sprintf("GOMAXPROCS=%d", procs), func(t *testing.T) {
			const rounds, batch = 50, 25
			var wg sync.WaitGroup
			defer wg.Wait() // also after t.Fatal
			for first := 0; first < rounds; first += batch {
				for i := first; i < first+batch; i++ {
					// A holder spins until it is stopped, so start one at a time.
					dir, name := t.TempDir(), fmt.Sprintf("k:%d:%d", procs, i)
					h := startHolder(t, dir, name, procs)
					token := h.readInt("held", 0)
					h.stop(dir)
					wg.Go(func() { takeOver(t, h, dir, name, token) })
				}
				wg.Wait()
			}
		})
	}
}

// takeOver acquires the lock of a stopped holder, resumes the holder and checks
// what it reports.
func takeOver(t *testing.T, h *holder, dir, name string, token int64) {
	var disk fencedResource
	if !disk.write(token) {
		t.Error("the first write was refused")
	}

	c, err := sqlitestore.Open(context.Background(), "sqlite:"+dir, nil)
	if err != nil {
		t.Error(err)
		return
	}
	defer c.Close(context.Background())
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	second, err := c.Mutex(name, nil).Lock(ctx)
	acquired := monotonic()
	if err != nil {
		t.Errorf("the lock of a stopped holder did not become free: %v", err)
		return
	}
	disk.write(second.Token())

	h.signal(syscall.SIGCONT)
	ended := h.readFields("ended")
	for i, method := range []string{"Context().Err", "Check", "context.Cause"} {
		if lastHeld := parseInt(t, ended[i]); lastHeld > acquired {
			t.Errorf("%s: %s reported the lock as held %v after the second holder acquired it", name, method, time.Duration(lastHeld-acquired))
		}
	}
	if ended[3] != "true" {
		t.Errorf("%s: the context's cause is not ErrLost", name)
	}
	if disk.write(h.readInt("write", 0)) {
		t.Errorf("%s: the resource accepted a stale write", name)
	}
	if h.readFields("unlocked")[0] != "true" {
		t.Errorf("%s: Unlock of the stopped holder did not return ErrLost", name)
	}
	h.wait()
	if err := second.Check(); err != nil {
		t.Errorf("%s: Check of the second holder: %v", name, err)
	}
	if now, err := c.Holder(ctx, name); err != nil || now.Fingerprint != second.Fingerprint() {
		t.Errorf("%s: the second holder no longer has the lock in the store: %v", name, err)
	}
	if err := second.Unlock(); err != nil {
		t.Errorf("%s: %v", name, err)
	}
}

// A holder is a child process that runs runHolder.
type holder struct {
	t   *testing.T
	cmd *exec.Cmd
	out *bufio.Scanner
}

func startHolder(t *testing.T, dir, name string, procs int) *holder {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), holderEnv+"="+dir+"|"+name, "GOMAXPROCS="+strconv.Itoa(procs))
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill() })
	return &holder{t: t, cmd: cmd, out: bufio.NewScanner(out)}
}

// readFields reads the holder's next line, which must begin with word, and
// returns the remaining fields. It may run outside the test's goroutine, so it
// cannot call t.Fatal.
func (h *holder) readFields(word string) []string {
	if !h.out.Scan() {
		h.t.Errorf("the holder exited before it printed %q", word)
		return make([]string, 4)
	}
	fields := strings.Fields(h.out.Text())
	if fields[0] != word {
		h.t.Errorf("the holder printed %q, want %q", h.out.Text(), word)
		return make([]string, 4)
	}
	return fields[1:]
}

func (h *holder) readInt(word string, i int) int64 { return parseInt(h.t, h.readFields(word)[i]) }

func (h *holder) signal(s syscall.Signal) {
	if err := h.cmd.Process.Signal(s); err != nil {
		h.t.Error(err)
	}
}

// stop stops the holder while the test has the database's write lock. A process
// that is stopped inside a write transaction blocks every other client.
func (h *holder) stop(dir string) {
	db, err := sql.Open("sqlite", "file:"+filepath.Join(dir, "locks.db")+"?_txlock=immediate&_pragma=busy_timeout(60000)")
	if err != nil {
		h.t.Fatal(err)
	}
	defer db.Close()
	tx, err := db.Begin()
	if err != nil {
		h.t.Fatal(err)
	}
	defer tx.Rollback()
	h.signal(syscall.SIGSTOP)
	if _, err := syscall.Wait4(h.cmd.Process.Pid, nil, syscall.WUNTRACED, nil); err != nil {
		h.t.Fatal(err)
	}
}

func (h *holder) wait() {
	if err := h.cmd.Wait(); err != nil {
		h.t.Errorf("the holder failed: %v", err)
	}
}

func parseInt(t *testing.T, s string) int64 {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		t.Errorf("%q is not a number", s)
	}
	return n
}

// monotonic reads the clock that all processes of the machine share.
func monotonic() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err)
	}
	return ts.Nano()
}
