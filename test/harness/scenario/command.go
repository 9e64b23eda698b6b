package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// WaitPIDs waits until the named file lists n process IDs and returns them.
func (e *Env) WaitPIDs(name string, n int) []int {
	e.Helper()
	var ids []int
	e.Eventually(e.Sec(20), fmt.Sprintf("%d processes run", n), func() bool {
		ids = nil
		for line := range strings.FieldsSeq(e.ReadFile(name)) {
			id, err := strconv.Atoi(line)
			if err != nil {
				e.Fatal(err)
			}
			ids = append(ids, id)
		}
		return len(ids) == n
	})
	return ids
}

// Testdata returns the contents of a file in the testdata directory.
func (e *Env) Testdata(file string) string {
	e.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		e.Fatal(err)
	}
	return string(b)
}

// Invocation is a holdfast process. It is killed when the test ends.
type Invocation struct {
	env    *Env
	Cmd    *exec.Cmd
	Stdout bytes.Buffer
	Stderr bytes.Buffer
	ended  chan struct{} // closed once Cmd.Wait has returned
}

// Run starts "holdfast run" with args on the test's store.
func (e *Env) Run(args ...string) *Invocation {
	e.Helper()
	r := &Invocation{env: e, ended: make(chan struct{})}
	r.Cmd = exec.Command(servertest.Command(e), append([]string{"run"}, args...)...)
	r.Cmd.Dir = e.TempDir()
	r.Cmd.Env = append(os.Environ(), "HOLDFAST_STORE="+e.URL)
	r.Cmd.Stdout, r.Cmd.Stderr = &r.Stdout, &r.Stderr
	r.Cmd.WaitDelay = time.Second // a grandchild may keep the output pipes open
	if err := r.Cmd.Start(); err != nil {
		e.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.Cmd.Wait() // ExitCode reports the result
	}()
	e.Cleanup(func() {
		r.Signal(syscall.SIGKILL)
		<-r.ended
	})
	return r
}

// Signal sends s to the command, unless it has exited.
func (r *Invocation) Signal(s syscall.Signal) {
	r.env.Helper()
	if err := r.Cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		r.env.Error(err)
	}
}

// ExitCode waits at most d for the command to exit and returns its exit code.
func (r *Invocation) ExitCode(d time.Duration) int {
	r.env.Helper()
	select {
	case <-r.ended:
	case <-time.After(d + r.env.Slack):
		r.env.Fatalf("%v did not exit within %v\n%s", r.Cmd.Args, d, r.Stderr.String())
	}
	return r.Cmd.ProcessState.ExitCode()
}

// WantExit fails the test unless the command exits within d with the given code.
func (r *Invocation) WantExit(d time.Duration, want int) {
	r.env.Helper()
	if got := r.ExitCode(d); got != want {
		r.env.Errorf("%v: exit code %d, want %d\n%s", r.Cmd.Args, got, want, r.Stderr.String())
	}
}

// File returns the path of a scratch file for jobs to write.
func (e *Env) File(name string) string { return filepath.Join(e.scratch(), name) }

// ReadFile returns the contents of a scratch file, or "" if it does not exist.
func (e *Env) ReadFile(name string) string {
	e.Helper()
	b, err := os.ReadFile(e.File(name))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		e.Fatal(err)
	}
	return string(b)
}
