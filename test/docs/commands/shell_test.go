//go:build unix

package commands

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A shell is a bash that keeps its variables and jobs between commands.
type shell struct {
	t      *testing.T
	input  io.Writer
	status int // of the last command

	mu     sync.Mutex
	output []byte // of the shell and its jobs, since the last call of take
}

// startShell starts a shell that is killed with its jobs when the test ends.
func startShell(t *testing.T, dir string, env []string) *shell {
	t.Helper()
	r, w, err := os.Pipe()
	servertest.Check(t, err)
	defer w.Close()
	cmd := exec.Command("bash", "--norc")
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, env, w, w
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err := cmd.StdinPipe()
	servertest.Check(t, err)
	servertest.Check(t, cmd.Start())

	s := &shell{t: t, input: input}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer r.Close()
		_, _ = io.Copy(s, r) // until the last process has closed the pipe
	}()
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait() // reports the signal
		testutil.Receive(t, "the end of the page's processes", ended)
	})
	// The trap ends the jobs if the test process dies.
	s.run(`set -o pipefail; trap 'kill -KILL -$$' EXIT`)
	return s
}

func (s *shell) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.output = append(s.output, b...)
	return len(b), nil
}

// statusMark is what the shell prints after each command.
var statusMark = regexp.MustCompile("\x00(\\d+)\x00")

// run waits for a command and returns its exit code. The output stays in the shell.
func (s *shell) run(text string) int {
	s.t.Helper()
	_, err := fmt.Fprintf(s.input, "(exit %d); { %s\n} </dev/null; printf '\\0%%d\\0' $?\n", s.status, text)
	servertest.Check(s.t, err)
	// Beside the other packages' tests, a build can take minutes. The timeout of go test limits it.
	builds := strings.HasPrefix(text, "go install ")
	for !testutil.Poll(s.readStatus) {
		if !builds {
			s.t.Fatalf("this command did not end:\n%s\nIts output is:\n%s", text, s.peek())
		}
	}
	return s.status
}

// readStatus moves a command's exit code, if it has arrived, from s.output to s.status.
func (s *shell) readStatus() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := statusMark.FindSubmatch(s.output)
	if m != nil {
		s.status, _ = strconv.Atoi(string(m[1]))
		s.output = statusMark.ReplaceAll(s.output, nil)
	}
	return m != nil
}

// peek returns the output since the last call of take.
func (s *shell) peek() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return string(s.output)
}

// take is like peek, but removes the output.
func (s *shell) take() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	output := string(s.output)
	s.output = nil
	return output
}
