//go:build unix

package cases_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// program is the compiled command. TestMain builds it for the soak.
var program struct {
	dir, path string
	err       error
}

func buildProgram() {
	if program.dir, program.err = os.MkdirTemp("", "holdfast-cases-"); program.err != nil {
		return
	}
	program.path = filepath.Join(program.dir, "holdfast")
	out, err := exec.Command("go", "build", "-o", program.path, "github.com/holdfast-go/holdfast/cmd/holdfast").CombinedOutput()
	if err != nil {
		program.err = fmt.Errorf("%w\n%s", err, out)
	}
}

func removeProgram() {
	if program.dir != "" {
		_ = os.RemoveAll(program.dir)
	}
}

// invocation is a holdfast process. It is killed when the test ends.
type invocation struct {
	env    *env
	cmd    *exec.Cmd
	stdout bytes.Buffer
	stderr bytes.Buffer
	ended  chan struct{} // closed once cmd.Wait has returned
}

// run starts "holdfast run" with args on the test's store.
func (e *env) run(args ...string) *invocation {
	e.Helper()
	if program.err != nil {
		e.Fatal(program.err)
	}
	r := &invocation{env: e, ended: make(chan struct{})}
	r.cmd = exec.Command(program.path, append([]string{"run"}, args...)...)
	r.cmd.Dir = e.TempDir()
	r.cmd.Env = append(os.Environ(), "HOLDFAST_STORE="+e.url)
	r.cmd.Stdout, r.cmd.Stderr = &r.stdout, &r.stderr
	r.cmd.WaitDelay = time.Second // a grandchild may keep the output pipes open
	if err := r.cmd.Start(); err != nil {
		e.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.cmd.Wait() // exitCode reports the result
	}()
	e.Cleanup(func() {
		r.signal(syscall.SIGKILL)
		<-r.ended
	})
	return r
}

func (r *invocation) signal(s syscall.Signal) {
	r.env.Helper()
	if err := r.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		r.env.Error(err)
	}
}

// exitCode waits at most d for the command to exit and returns its exit code.
func (r *invocation) exitCode(d time.Duration) int {
	r.env.Helper()
	select {
	case <-r.ended:
	case <-time.After(d + r.env.slack):
		r.env.Fatalf("%v did not exit within %v\n%s", r.cmd.Args, d, r.stderr.String())
	}
	return r.cmd.ProcessState.ExitCode()
}

// wantExit fails the test unless the command exits within d with the given code.
func (r *invocation) wantExit(d time.Duration, want int) {
	r.env.Helper()
	if got := r.exitCode(d); got != want {
		r.env.Errorf("%v: exit code %d, want %d\n%s", r.cmd.Args, got, want, r.stderr.String())
	}
}

// file returns the path of a scratch file for jobs to write.
func (e *env) file(name string) string { return filepath.Join(e.dir, "case-"+name) }

// readFile returns the contents of a scratch file, or "" if it does not exist.
func (e *env) readFile(name string) string {
	e.Helper()
	b, err := os.ReadFile(e.file(name))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		e.Fatal(err)
	}
	return string(b)
}
