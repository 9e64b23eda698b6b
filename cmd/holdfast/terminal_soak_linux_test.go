//go:build soak

package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// startOnTerminal starts the process on a new pseudo-terminal and captures its
// output.
func (r *process) startOnTerminal() {
	r.t.Helper()
	r.startOnTerminalWidth(200)
}

func (r *process) startOnTerminalWidth(columns uint16) {
	r.t.Helper()
	r.Stdout, r.Stderr = nil, nil
	tty, err := pty.StartWithSize(r.Cmd, &pty.Winsize{Rows: 24, Cols: columns})
	if err != nil {
		r.t.Fatal(err)
	}
	read := make(chan struct{})
	go func() {
		defer close(read)
		_, _ = io.Copy(r.out.f, tty) // ends with the last process on the terminal
	}()
	r.t.Cleanup(func() {
		killSession(r.Process.Pid)
		<-read
		_ = tty.Close()
	})
	r.in = tty
	r.waitInBackground()
}

// shell starts a shell with job control on a terminal.
func (e *testEnv) shell() *process {
	e.t.Helper()
	r := e.command("bash", "--norc", "-i")
	r.Env = append(r.Env, "PS1=$ ", "HISTFILE=")
	r.startOnTerminal()
	e.awaitOutput(r, "$ ")
	return r
}

// killSession kills all processes of a session.
func killSession(sid int) {
	for _, pid := range allPIDs() {
		if s, err := unix.Getsid(pid); err == nil && s == sid {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

func (r *process) sendKeys(keys string) {
	r.t.Helper()
	if _, err := io.WriteString(r.in, keys); err != nil {
		r.t.Fatal(err)
	}
}

func (e *testEnv) awaitOutput(r *process, text string) {
	e.t.Helper()
	if !testutil.Poll(func() bool { return strings.Contains(r.out.String(), text) }) {
		e.t.Fatalf("the terminal shows %q, want it to contain %q", r.out.String(), text)
	}
}

// The command can read the terminal, and so can the caller afterwards.
func TestCommandReadsTheTerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.command("sh", "-c", `holdfast run job -- sh -c 'echo ready; read x; echo "first $x"'; read y; echo "then $y"`)
	r.startOnTerminal()
	e.awaitOutput(r, "ready")
	r.sendKeys("one\n")
	e.awaitOutput(r, "first one")
	r.sendKeys("two\n")
	e.awaitOutput(r, "then two")
	r.wantExit(0)
}

// A command that fails to start leaves the terminal to the caller.
func TestFailedStartRestoresTerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	if err := os.WriteFile(e.path("broken"), []byte("#!/no/such/interpreter\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	r := e.command("sh", "-c", `holdfast run job -- ./broken; echo "code $?"; read y; echo "then $y"`)
	r.startOnTerminal()
	e.awaitOutput(r, "code 127")
	r.sendKeys("two\n")
	e.awaitOutput(r, "then two")
	r.wantExit(0)
}

// In a pipeline, a pager keeps the terminal unless the command reads from it.
func TestPipelineSharesTheTerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	pager := `sh -c 'read text; echo paging; read key </dev/tty; echo "key $key"; touch stop'`
	r := e.shell()
	r.sendKeys("holdfast run job -- sh -c 'echo text; hold up stop' | " + pager + "\n")
	e.awaitOutput(r, "paging\r\n")
	r.sendKeys("down\n")
	e.awaitOutput(r, "key down")
	r.sendKeys("holdfast run job -- sh -c 'read x; echo \"got $x\"' | cat\n")
	r.sendKeys("word\n")
	e.awaitOutput(r, "got word")
	r.sendKeys("exit 3\n")
	r.wantExit(3)
}

// Ctrl-Z stops both the command and holdfast, and fg continues both.
func TestCtrlZStopsJob(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.shell()
	r.sendKeys("holdfast run job -- sh -c 'echo $$ >pid; read x; echo \"got $x\"'\n")
	pid := e.awaitPID("pid")
	testutil.Eventually(t, "the command is reading", func() bool { return stateOf(pid) == 'S' })
	r.sendKeys("\x1a")
	e.awaitOutput(r, "Stopped")
	if stateOf(pid) != 'T' {
		t.Fatalf("the command is in state %c, want stopped", stateOf(pid))
	}
	r.sendKeys("echo shell $((6*7))\n")
	e.awaitOutput(r, "shell 42")
	r.sendKeys("fg\n")
	testutil.Eventually(t, "the command resumes", func() bool { return stateOf(pid) == 'S' })
	r.sendKeys("word\n")
	e.awaitOutput(r, "got word")
	r.sendKeys("exit 3\n")
	r.wantExit(3)
}

// Without a shell that could continue it, a stopped command resumes automatically.
func TestCtrlZWithoutShell(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "echo $$ >pid; read x; echo \"got $x\"")
	r.startOnTerminal()
	pid := e.awaitPID("pid")
	testutil.Eventually(t, "the command is reading", func() bool { return stateOf(pid) == 'S' })
	r.sendKeys("\x1a")
	testutil.Eventually(t, "the command resumes", func() bool { return stateOf(pid) == 'S' })
	r.sendKeys("word\n")
	e.awaitOutput(r, "got word")
	r.wantExit(0)
}

// A background job stops when its command reads the terminal, and fg hands the
// terminal to the command.
func TestBackgroundJobGetsTerminalAfterFg(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.shell()
	r.sendKeys("holdfast run job -- sh -c 'echo $$ >pid; read x; echo \"got $x\"' &\n")
	pid := e.awaitPID("pid")
	testutil.Eventually(t, "the job stops on terminal input", func() bool { return stateOf(pid) == 'T' && stateOf(runOf(t, pid)) == 'T' })
	r.sendKeys("until [ -n \"$(jobs -s)\" ]; do :; done; fg\n") // Wait until the shell sees the stop.
	testutil.Eventually(t, "the command resumes", func() bool { return stateOf(pid) == 'S' })
	r.sendKeys("word\n")
	e.awaitOutput(r, "got word")
	r.sendKeys("exit 3\n")
	r.wantExit(3)
}

// The status line shows the holder, the time waited and the store's directory.
func TestWaitingShowsTheHolder(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	holder := e.holdfast("--label", "night shift", "job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	r := e.holdfast("job", "--", "echo", "mine")
	r.startOnTerminal()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	e.awaitOutput(r, fmt.Sprintf(`for "job", held by pid %d on %s since `, holder.Process.Pid, host))
	e.awaitOutput(r, e.storeDir())
	testutil.Eventually(t, "the status line is updated", func() bool { return strings.Count(r.out.String(), "waiting ") >= 2 })
	e.write("stop", "now")
	e.awaitOutput(r, "mine")
	r.wantExit(0)
	if strings.Contains(r.out.String(), "\nholdfast: ") {
		t.Errorf("the line was not written in place:\n%q", r.out.String())
	}
}

// --quiet suppresses the status line.
func TestQuietWaitShowsNothing(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	holder := e.holdfast("job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	r := e.holdfast("--quiet", "--wait", "3s", "job", "--", "echo", "mine")
	r.startOnTerminal()
	r.wantExit(exit.Timeout)
	e.write("stop", "now")
	holder.wantExit(0)
	if r.out.String() != "" {
		t.Errorf("output = %q, want none", r.out.String())
	}
}
