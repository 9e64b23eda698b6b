//go:build soak

package emulation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// hangTimeout ends a process that hangs. It is far below longTTL.
const (
	hangTimeout = 3 * time.Minute
	longTTL     = "--ttl=1h"
)

// A system starts the programs of one release.
type system struct {
	programs string   // their directory
	suffix   string   // of their names
	emulator []string // the start of each command line
	env      []string
	temp     string              // the system's temporary directory
	path     func(string) string // converts a path of this machine to the system's form
}

func (s system) program(name string) string { return s.path(filepath.Join(s.programs, name+s.suffix)) }

// on returns a copy of s whose commands use the store at url.
func (s system) on(url string) system {
	s.env = append(slices.Clip(s.env), "HOLDFAST_STORE="+url)
	return s
}

// onNewDirectory returns a copy of s whose commands use a new embedded store.
func (s system) onNewDirectory() system {
	return s.on("sqlite:" + s.path(filepath.Join(s.temp, rand.Text())))
}

// A process is an emulated program that ends with the test.
type process struct {
	t   *testing.T
	cmd *exec.Cmd
	log string // the file with its output; Wine's services would keep a pipe open
}

func (s system) startProgram(t *testing.T, program string, args ...string) *process {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	t.Cleanup(cancel)
	args = slices.Concat(s.emulator, []string{program}, args)
	dir := t.TempDir()
	p := &process{t: t, cmd: exec.CommandContext(ctx, args[0], args[1:]...), log: dir + "/output"}
	out, err := os.Create(p.log)
	servertest.Check(t, err)
	defer out.Close()
	p.cmd.Dir, p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = dir, s.env, out, out
	servertest.Check(t, p.cmd.Start())
	t.Cleanup(func() {
		if p.cmd.ProcessState == nil {
			p.kill()
			if t.Failed() {
				t.Logf("%q printed:\n%s", args, p.output())
			}
		}
	})
	return p
}

// start starts the command.
func (s system) start(t *testing.T, args ...string) *process {
	t.Helper()
	return s.startProgram(t, s.program("holdfast"), args...)
}

// expect runs the command, and checks it like [process.expect].
func (s system) expect(t *testing.T, code int, pattern string, args ...string) string {
	t.Helper()
	return s.start(t, args...).expect(code, pattern)
}

// expect waits for p, checks its exit code, and returns the match of pattern in its output.
func (p *process) expect(code int, pattern string) string {
	p.t.Helper()
	_ = p.cmd.Wait()
	match := regexp.MustCompile(pattern).FindStringSubmatch(p.output())
	if p.cmd.ProcessState.ExitCode() != code || match == nil {
		p.t.Fatalf("%q: %v, want code %d and %#q in:\n%s", p.cmd.Args, p.cmd.ProcessState, code, pattern, p.output())
	}
	return match[0]
}

// await returns the match of pattern in the output as soon as there is one.
func (p *process) await(pattern string) (match string) {
	p.t.Helper()
	testutil.Eventually(p.t, "output that matches "+pattern, func() bool {
		match = regexp.MustCompile(pattern).FindString(p.output())
		return match != ""
	})
	return match
}

func (p *process) output() string {
	out, err := os.ReadFile(p.log)
	servertest.Check(p.t, err)
	return strings.TrimSpace(string(out))
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

// A holder is a run whose job stays connected to the test. The connection belongs to a child of
// the job's command, which ignores requests to exit.
type holder struct {
	*process
	listener *net.TCPListener
	conn     net.Conn
	token    int64
}

// startHolder starts a run with the given flags and name.
func (s system) startHolder(t *testing.T, args ...string) *holder {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	servertest.Check(t, err)
	t.Cleanup(func() { _ = l.Close() })
	args = slices.Concat([]string{"run"}, args, []string{"--", s.program("job"), "spawn", "hold", l.Addr().String()})
	return &holder{process: s.start(t, args...), listener: l}
}

// awaitJob waits until the job runs.
func (h *holder) awaitJob() *holder {
	h.t.Helper()
	servertest.Check(h.t, h.listener.SetDeadline(time.Now().Add(time.Minute)))
	conn, err := h.listener.Accept()
	servertest.Check(h.t, err)
	h.t.Cleanup(func() { _ = conn.Close() })
	h.conn = conn
	_, err = fmt.Fscanln(conn, &h.token)
	servertest.Check(h.t, err)
	return h
}

func (h *holder) checkJobEnded() {
	h.t.Helper()
	servertest.Check(h.t, h.conn.SetDeadline(time.Now().Add(100*time.Millisecond)))
	if _, err := h.conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
		h.t.Error("the job still runs")
	}
}

// finish lets the job exit, and checks that the run succeeds.
func (h *holder) finish() {
	h.t.Helper()
	servertest.Check(h.t, h.conn.Close())
	h.expect(0, "")
}
