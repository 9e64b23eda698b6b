// Package worker runs the test binary as another process, which a test can kill or stop. A worker
// reads one request from each line of its input, and writes one line in reply.
package worker

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Env names the variable that makes the test binary a worker. Its value locates the store.
const Env = "HOLDFAST_TEST_WORKER"

// A Process is a test's handle on a worker.
type Process struct {
	Cmd *exec.Cmd

	tb  testing.TB
	in  io.WriteCloser
	out *bufio.Reader
}

// Start starts a worker, optionally under a wrapper such as unshare. It is killed when the test ends.
func Start(tb testing.TB, store string, wrapper ...string) *Process {
	tb.Helper()
	p := New(tb, store, wrapper...)
	servertest.Check(tb, p.Cmd.Start())
	return p
}

// New is like [Start], but the caller starts Cmd.
func New(tb testing.TB, store string, wrapper ...string) *Process {
	tb.Helper()
	self, err := os.Executable()
	servertest.Check(tb, err)
	args := append(slices.Clip(wrapper), self)
	cmd := exec.Command(args[0], args[1:]...)
	// The race detector would sleep for a second at each exit.
	cmd.Env, cmd.Stderr = append(os.Environ(), Env+"="+store, "GORACE=atexit_sleep_ms=0"), os.Stderr
	cmd.SysProcAttr = ownGroup()
	in, err := cmd.StdinPipe()
	servertest.Check(tb, err)
	out, err := cmd.StdoutPipe()
	servertest.Check(tb, err)
	p := &Process{cmd, tb, in, bufio.NewReader(out)}
	tb.Cleanup(p.Kill)
	return p
}

// Send writes a request without waiting for the reply.
func (p *Process) Send(format string, args ...any) {
	p.tb.Helper()
	_, err := fmt.Fprintf(p.in, format+"\n", args...)
	servertest.Check(p.tb, err)
}

// Reply reads the next reply.
func (p *Process) Reply() string {
	p.tb.Helper()
	line, err := p.out.ReadString('\n')
	if err != nil {
		p.tb.Fatalf("the worker has exited: %v, %v", err, p.Cmd.Wait())
	}
	return strings.TrimSuffix(line, "\n")
}

// Call sends a request and returns the reply.
func (p *Process) Call(format string, args ...any) string {
	p.tb.Helper()
	p.Send(format, args...)
	return p.Reply()
}

// Want sends a request, and stops the test unless the reply starts with prefix.
func (p *Process) Want(prefix, format string, args ...any) {
	p.tb.Helper()
	if got := p.Call(format, args...); !strings.HasPrefix(got, prefix) {
		p.tb.Fatalf("reply to %q = %q, want prefix %q", fmt.Sprintf(format, args...), got, prefix)
	}
}

// Kill simulates a crash, and waits for the worker to exit.
func (p *Process) Kill() {
	if p.Cmd.Process != nil {
		_ = p.Cmd.Process.Kill() // It may have exited.
		_ = p.Cmd.Wait()
	}
}

// Close ends the worker's input, and waits for it to exit. After a failure of the test, the
// worker may be blocked forever, so it is killed.
func (p *Process) Close() {
	_ = p.in.Close()
	if p.tb.Failed() {
		p.Kill()
	}
	_ = p.Cmd.Wait()
}
