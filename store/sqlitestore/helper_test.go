//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(worker.Env); dir != "" {
		os.Exit(serve(dir, os.Stdin, os.Stdout))
	}
	// Many tests mostly wait, so run more at once than a small machine has cores.
	_ = flag.Set("test.parallel", "4")
	goleak.VerifyTestMain(m)
}

// serve runs one command per input line and replies to each with one line.
func serve(dir string, in io.Reader, out io.Writer) int {
	s, err := sqlitestore.NewStore(options(dir))
	if err != nil {
		fmt.Fprintln(out, "error", err)
		return 1
	}
	if strings.HasSuffix(dir, "proxy") {
		s.Attach(driver.ClientInfo{Proxy: true}, func(driver.Event) {})
	}
	h := &helper{dir: dir, s: s, holds: map[string]driver.Hold{}}
	for lines := bufio.NewScanner(in); lines.Scan(); {
		fmt.Fprintln(out, h.handle(strings.Fields(lines.Text())))
	}
	if err := h.s.Close(context.Background()); err != nil {
		return 1
	}
	return 0
}

// options sets System if the directory name ends in "shared".
func options(dir string) *sqlitestore.Options {
	return &sqlitestore.Options{Dir: dir, System: strings.HasSuffix(dir, "shared")}
}

// helper is the state of a helper process.
type helper struct {
	dir   string
	s     *sqlitestore.Store
	holds map[string]driver.Hold
}

func (h *helper) handle(args []string) string {
	ctx := context.Background()
	switch args[0] {
	case "ping":
		return result(h.s.Ping(ctx))
	case "doctor":
		return h.doctor(ctx, args[1])
	case "reopen":
		return result(h.reopen(ctx))
	case "setuid":
		return result(errors.Join(syscall.Setgroups(nil), syscall.Setgid(nobody), syscall.Setuid(nobody)))
	case "try":
		g, err := h.s.Try(ctx, h.request(args))
		h.holds[args[1]] = g.Hold
		return result(err)
	case "share":
		r := h.request(args)
		r.Kind, r.Fair = driver.Read, true
		_, err := h.s.Try(ctx, r)
		return result(err)
	case "permit":
		_, err := h.s.Try(ctx, onePermit(h.request(args)))
		return result(err)
	case "lock":
		g, err := acquire(ctx, h.s, h.request(args))
		h.holds[args[1]] = g.Hold
		return result(err)
	case "release":
		r, err := h.s.Release(ctx, h.holds[args[1]])
		if err == nil && !r.Freed {
			return "not held"
		}
		return result(err)
	case "minhold":
		x := h.holds[args[1]]
		x.Rest = h.request(args).TTL
		_, err := h.s.Release(ctx, x)
		return result(err)
	case "put":
		_, err := h.s.Put(ctx, driver.Put{Name: args[1], Version: 1, Data: []byte("x")})
		return result(err)
	case "remove":
		return result(os.Remove(filepath.Join(h.dir, args[1])))
	case "read":
		return result(readFiles(h.dir))
	case "keepreading":
		go func() {
			for range time.Tick(time.Millisecond) {
				_ = readFiles(h.dir) // files come and go
			}
		}()
		return "ok"
	case "stall": // stays in a write until the process is killed
		writing := make(chan error)
		go func() { writing <- h.s.WhileWriting(func() { writing <- nil; select {} }) }()
		return result(<-writing)
	case "count":
		return result(h.count(ctx, args[1], args[2]))
	case "fill":
		return result(h.fill(ctx, args[1]))
	case "spawn":
		pid, err := spawn(h.s)
		if err != nil {
			return result(err)
		}
		return fmt.Sprint(pid)
	}
	return "unknown command"
}

// doctor returns the severity and text of the named check.
func (h *helper) doctor(ctx context.Context, check string) string {
	found, err := h.s.Diagnose(ctx)
	for _, f := range found {
		if f.Check == check {
			return f.Severity.String() + ": " + f.Found
		}
	}
	return result(err)
}

func (h *helper) reopen(ctx context.Context) error {
	if err := h.s.Close(ctx); err != nil {
		return err
	}
	s, err := sqlitestore.NewStore(options(h.dir))
	if err == nil {
		h.s = s
	}
	return err
}

// request parses "VERB NAME TTL".
func (h *helper) request(args []string) driver.Request {
	ttl, err := time.ParseDuration(args[2])
	if err != nil {
		panic(err)
	}
	return request(args[1], ttl)
}

// fill acquires the given number of locks with new long names.
func (h *helper) fill(ctx context.Context, names string) error {
	var n int
	if _, err := fmt.Sscan(names, &n); err != nil {
		return err
	}
	for range n {
		r := request(fmt.Sprintf("%01000d", len(h.holds)), time.Hour)
		g, err := h.s.Try(ctx, r)
		if err != nil {
			return err
		}
		h.holds[r.Name] = g.Hold
	}
	return nil
}

// count repeatedly increments the number in a file under a lock.
func (h *helper) count(ctx context.Context, file, times string) error {
	var n int
	if _, err := fmt.Sscan(times, &n); err != nil {
		return err
	}
	for range n {
		g, err := acquire(ctx, h.s, request("counter", time.Minute))
		if err != nil {
			return err
		}
		if err := increment(file); err != nil {
			return err
		}
		if _, err := h.s.Release(ctx, g.Hold); err != nil {
			return err
		}
	}
	return nil
}

func increment(file string) error {
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var n int
	if _, err := fmt.Sscan(string(b), &n); err != nil {
		return err
	}
	return os.WriteFile(file, fmt.Append(nil, n+1), 0o600)
}

// spawn starts a process that inherits the client's liveness file.
func spawn(s *sqlitestore.Store) (pid int, err error) {
	cmd := exec.Command("sleep", "1000")
	cmd.ExtraFiles = s.Inherit()
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	go func() { _ = cmd.Wait() }()
	return cmd.Process.Pid, nil
}

func result(err error) string {
	var b *driver.Busy
	switch {
	case err == nil:
		return "ok"
	case errors.As(err, &b):
		return fmt.Sprintf("busy %v", b.Left.Round(time.Minute))
	}
	return "error " + err.Error()
}

func request(name string, ttl time.Duration) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: newOwner(), TTL: ttl}
}

// onePermit turns r into a request for one of two permits.
func onePermit(r driver.Request) driver.Request {
	r.Kind, r.Fair, r.Permits, r.Capacity = driver.Permit, true, 1, 2
	return r
}

// acquire blocks until it acquires the lock.
func acquire(ctx context.Context, s *sqlitestore.Store, r driver.Request) (driver.Grant, error) {
	r.Queue = true
	for {
		g, err := s.Try(ctx, r)
		var b *driver.Busy
		if !errors.As(err, &b) {
			return g, err
		}
		if err := s.Wait(ctx, r, b); err != nil {
			return g, err
		}
	}
}

// start starts a helper process, which closes its store when the test ends.
func start(t *testing.T, dir string, wrapper ...string) *worker.Process {
	t.Helper()
	p := worker.Start(t, dir, wrapper...)
	t.Cleanup(p.Close)
	return p
}
