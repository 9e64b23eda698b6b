package integration

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// workerEnv makes the test binary run as a worker process. It holds the job, the store
// URL, the server's address and the job's numeric argument.
const workerEnv = "REDISSTORE_TEST_WORKER"

// TestWorker is the entry point of a worker process. It does nothing in a normal run.
func TestWorker(t *testing.T) {
	args := strings.Fields(os.Getenv(workerEnv))
	if len(args) == 0 {
		return
	}
	var n int
	if _, err := fmt.Sscan(args[3], &n); err != nil {
		t.Fatal(err)
	}
	locks := mustOpen(t, args[1], nil)
	w := &worker{T: t, locks: locks, rdb: redis.NewClient(&redis.Options{Addr: args[2], ReadTimeout: waitTimeout})}
	switch args[0] {
	case "hold":
		w.hold(time.Duration(n))
	case "count":
		w.count(n, w.underLock)
	case "count-without-lock":
		w.count(n, func(f func()) { f() })
	}
	if err := locks.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

type worker struct {
	*testing.T
	locks *holdfast.Client
	rdb   *redis.Client
}

// hold acquires the lock, prints "holding", and releases it when stdin is closed.
func (w *worker) hold(ttl time.Duration) {
	lease, err := w.locks.Mutex("held", &holdfast.MutexOptions{TTL: ttl}).Lock(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	fmt.Println("holding")
	_, _ = io.Copy(io.Discard, os.Stdin)
	if err := storetest.Unlock(lease); err != nil {
		w.Error(err)
	}
}

// count increments a number n times with GET and SET. It prints "ready" and starts when
// stdin is closed.
func (w *worker) count(n int, guard func(func())) {
	fmt.Println("ready")
	_, _ = io.Copy(io.Discard, os.Stdin)
	for range n {
		guard(func() {
			old, err := w.rdb.Get(w.Context(), "count").Int()
			if err == nil {
				err = w.rdb.Set(w.Context(), "count", old+1, 0).Err()
			}
			if err != nil {
				w.Fatal(err)
			}
		})
	}
}

func (w *worker) underLock(f func()) {
	lease, err := w.locks.Mutex("counter", nil).Lock(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	f()
	if err := storetest.Unlock(lease); err != nil {
		w.Error(err)
	}
}

// A process is the parent's handle on a worker.
type process struct {
	*testEnv
	cmd *exec.Cmd
	out *bufio.Reader
	in  io.Closer
}

// startWorker starts a worker process, which is killed when the test ends.
func (e *testEnv) startWorker(job string, n int64) *process {
	e.Helper()
	self, err := os.Executable()
	if err != nil {
		e.Fatal(err)
	}
	p := &process{testEnv: e, cmd: exec.Command(self, "-test.run=^TestWorker$")}
	// The race detector would sleep for a second at each exit.
	p.cmd.Env = append(os.Environ(), "GORACE=atexit_sleep_ms=0",
		fmt.Sprintf("%s=%s %s %s %d", workerEnv, job, e.url(e.Addr()), e.Addr(), n))
	p.cmd.Stderr = os.Stderr
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		e.Fatal(err)
	}
	p.out = bufio.NewReader(out)
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		e.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		e.Fatal(err)
	}
	e.Cleanup(p.kill)
	return p
}

// startHolder starts a worker that holds the lock "held".
func (e *testEnv) startHolder(ttl time.Duration) *process {
	e.Helper()
	p := e.startWorker("hold", int64(ttl))
	p.expectLine("holding")
	return p
}

// expectLine reads the worker's next line of output, which must be want.
func (p *process) expectLine(want string) {
	p.Helper()
	if line, err := p.out.ReadString('\n'); line != want+"\n" {
		rest, _ := io.ReadAll(p.out)
		p.Fatalf("the worker printed %q (%v), want %q; remaining output: %s", line, err, want, rest)
	}
}

// wait waits for the worker to exit and returns its remaining output.
func (p *process) wait() (string, error) {
	output, _ := io.ReadAll(p.out)
	return string(output), p.cmd.Wait()
}

// kill simulates a crash of the worker.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}
