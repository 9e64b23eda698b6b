//go:build linux

package main

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// testEnv is a temporary directory with the store and the files of one test.
type testEnv struct {
	t   testing.TB
	dir string
}

func newTestEnv(t testing.TB) *testEnv {
	t.Helper()
	e := &testEnv{t: t, dir: t.TempDir()}
	if err := os.Mkdir(e.path("root"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.killOrphans)
	return e
}

// killOrphans ends the processes that were started in the test's directory and have outlived their
// parents. A run outlives its daemon, and would create files in the store while that is being removed.
func (e *testEnv) killOrphans() {
	testutil.Eventually(e.t, "the test's processes have ended", func() bool {
		links, _ := filepath.Glob("/proc/[0-9]*/cwd")
		none := true
		for _, link := range links {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(link)))
			if dir, _ := os.Readlink(link); dir == e.dir && pid != os.Getpid() {
				none = false
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
		return none
	})
}

func (e *testEnv) path(name string) string { return filepath.Join(e.dir, name) }

// storeDir returns the directory of the embedded store.
func (e *testEnv) storeDir() string { return e.path("state") }

func (e *testEnv) read(name string) string {
	e.t.Helper()
	b, err := os.ReadFile(e.path(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		e.t.Fatal(err)
	}
	return string(b)
}

func (e *testEnv) write(name, text string) {
	e.t.Helper()
	if err := writeAtomic(e.path(name), []byte(text)); err != nil {
		e.t.Fatal(err)
	}
}

func (e *testEnv) exists(name string) bool {
	_, err := os.Stat(e.path(name))
	return err == nil
}

// awaitFile waits until the file exists and is not empty.
func (e *testEnv) awaitFile(name string) {
	e.t.Helper()
	testutil.Eventually(e.t, name+" is written", func() bool { return e.read(name) != "" })
}

// awaitPID waits for a file that contains a pid and returns the pid.
func (e *testEnv) awaitPID(name string) int {
	e.t.Helper()
	e.awaitFile(name)
	pid, err := strconv.Atoi(strings.TrimSpace(e.read(name)))
	if err != nil {
		e.t.Fatal(err)
	}
	return pid
}

// timestamps returns the numeric lines of a file.
func (e *testEnv) timestamps(name string) (list []int64) {
	e.t.Helper()
	for line := range strings.FieldsSeq(e.read(name)) {
		if n, err := strconv.ParseInt(line, 10, 64); err == nil {
			list = append(list, n)
		}
	}
	return list
}

// command prepares a process that runs in the directory and whose output is
// captured.
func (e *testEnv) command(name string, args ...string) *process {
	e.t.Helper()
	if name == "bash" || name == "unshare" { // The others are part of POSIX or of the test binary.
		testutil.NeedCommand(e.t, name)
	}
	c := exec.Command(name, args...)
	c.Dir = e.dir
	c.Env = append(os.Environ(), "HOLDFAST_STORE=sqlite:"+e.storeDir(), "TEST_ROOT="+e.path("root"), "HOLDFAST_HELD=")
	r := &process{Cmd: c, t: e.t, in: io.Discard, out: newOutputFile(e), err: newOutputFile(e)}
	c.Stdout, c.Stderr = r.out.f, r.err.f
	return r
}

// holdfast prepares "holdfast run" with the given arguments.
func (e *testEnv) holdfast(args ...string) *process {
	e.t.Helper()
	return e.command("holdfast", append([]string{"run"}, args...)...)
}

// process is a child process that is killed when the test ends.
type process struct {
	*exec.Cmd
	t        testing.TB
	in       io.Writer // receives typed keys
	out, err outputFile
	done     chan struct{} // closed when the process has exited
}

func (r *process) start() *process {
	r.t.Helper()
	// Tests must not share a process group. The exit of a nested run's command can orphan
	// the group, and the kernel then sends SIGHUP to another test's stopped run.
	r.SysProcAttr = cmp.Or(r.SysProcAttr, &syscall.SysProcAttr{Setpgid: true})
	if err := r.Start(); err != nil {
		r.t.Fatal(err)
	}
	r.waitInBackground()
	return r
}

func (r *process) waitInBackground() {
	r.done = make(chan struct{})
	go func() {
		defer close(r.done)
		_ = r.Wait()
	}()
	r.t.Cleanup(func() {
		_ = r.Process.Kill()
		<-r.done
	})
}

func (r *process) signal(s os.Signal) {
	r.t.Helper()
	if err := r.Process.Signal(s); err != nil {
		r.t.Fatalf("%v, with exit code %d and stderr:\n%s", err, r.awaitExit(), r.err.String())
	}
}

// awaitExit waits for the process and returns its exit code, or 128+n for signal n.
func (r *process) awaitExit() int {
	r.t.Helper()
	select {
	case <-r.done:
	case <-time.After(testutil.Timeout):
		r.t.Fatalf("%v did not exit; stderr:\n%s", r.Args, r.err.String())
	}
	ws := r.ProcessState.Sys().(syscall.WaitStatus)
	if ws.Signaled() {
		return exit.SignalBase + int(ws.Signal())
	}
	return ws.ExitStatus()
}

// wantExit waits for the process and checks its exit code.
func (r *process) wantExit(code int) {
	r.t.Helper()
	if got := r.awaitExit(); got != code {
		r.t.Fatalf("%v: exit code %d, want %d; stderr:\n%s", r.Args, got, code, r.err.String())
	}
}

// outputFile captures output. With a pipe, Wait would block until all background
// processes had exited.
type outputFile struct{ f *os.File }

func newOutputFile(e *testEnv) outputFile {
	e.t.Helper()
	f, err := os.CreateTemp(e.dir, "output-")
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = f.Close() })
	return outputFile{f}
}

// String returns the output so far.
func (o outputFile) String() string {
	b, err := os.ReadFile(o.f.Name())
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// procStatus returns a field of /proc/PID/status, or "" if the process is gone.
func procStatus(pid int, field string) string {
	status, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
	_, rest, _ := strings.Cut(string(status), "\n"+field+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

// stateOf returns the state letter of a process, such as T for stopped, or X if the
// process is gone.
func stateOf(pid int) byte { return cmp.Or(procStatus(pid, "State"), "X")[0] }

// alive reports whether a process exists and is not a zombie.
func alive(pid int) bool {
	s := stateOf(pid)
	return s != 'Z' && s != 'X'
}

func parent(pid int) int {
	ppid, _ := strconv.Atoi(procStatus(pid, "PPid"))
	return ppid
}

func (r *process) awaitStderr(text string) {
	r.t.Helper()
	if !testutil.Poll(func() bool { return strings.Contains(r.err.String(), text) }) {
		r.t.Fatalf("stderr = %q, want it to contain %q", r.err.String(), text)
	}
}
