//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// soakOnly skips a test in the gate. A test in commandTests cannot use the build tag for that.
func soakOnly(t *testing.T, reason string) {
	t.Helper()
	if !testutil.Soak {
		t.Skipf("not applicable: %s, so only the soak waits for that", reason)
	}
}

const moduleRoot = "../.."

// currentCommand returns the path of the command, which is built once.
var currentCommand = servertest.Once(func(tb testing.TB) string { return build(tb, moduleRoot, "./cmd/holdfast") })

// build compiles a program in a source tree and returns the binary's path.
func build(tb testing.TB, tree, dir string) string {
	tb.Helper()
	bin := filepath.Join(tb.TempDir(), filepath.Base(dir))
	runTool(tb, "go", "-C", tree, "build", "-buildvcs=false", "-ldflags=-s -w", "-o", bin, dir)
	return bin
}

func runTool(tb testing.TB, name string, args ...string) {
	tb.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		tb.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
}

// A cli is one build of the command, pointed at one store.
type cli struct{ bin, url string }

// A process is a running command.
type process struct {
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	output string // file with standard output and standard error
	done   chan struct{}
}

// start runs the command with the fields of line, followed by args.
func (c cli) start(t *testing.T, line string, args ...string) *process {
	t.Helper()
	out, err := os.Create(filepath.Join(t.TempDir(), "output"))
	must(t, err)
	defer out.Close()
	cmd := exec.CommandContext(t.Context(), c.bin, append(strings.Fields(line), args...)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "HOLDFAST_STORE=" + c.url, "AWS_EC2_METADATA_DISABLED=true"}
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // keep it off the developer's terminal
	stdin, err := cmd.StdinPipe()
	must(t, err)
	must(t, cmd.Start())
	p := &process{cmd, stdin, out.Name(), make(chan struct{})}
	go func() {
		_ = cmd.Wait() // see exitCode
		close(p.done)
	}()
	t.Cleanup(func() {
		<-p.done
		// The cause of a failure is often a warning of another process.
		if text, _ := os.ReadFile(p.output); t.Failed() && len(text) > 0 {
			t.Logf("the output of %v:\n%s", cmd, text)
		}
	})
	return p
}

// run runs the command to its end and checks the exit code.
func (c cli) run(t *testing.T, code int, line string, args ...string) *process {
	t.Helper()
	p := c.start(t, line, args...)
	p.wait(t, code)
	return p
}

// pollCommand is like testutil.Eventually for a condition that starts a process. It pauses
// longer, to leave the processors to the commands that it waits for.
func pollCommand(t *testing.T, what string, cond func() bool) {
	t.Helper()
	testutil.Eventually(t, what, func() bool {
		met := cond()
		if !met {
			time.Sleep(200 * time.Millisecond)
		}
		return met
	})
}

// request starts a run that holds the lock until release, once it has acquired it.
func (c cli) request(t *testing.T, name string, flags ...string) *process {
	t.Helper()
	return c.start(t, "run --json --ttl "+longTTL.String()+" "+strings.Join(flags, " "), "--label", "label-"+name, name, "--", "cat")
}

// hold is like request, and waits until the run has the lock.
func (c cli) hold(t *testing.T, name string, flags ...string) *process {
	t.Helper()
	p := c.request(t, name, flags...)
	p.event(t, "started")
	return p
}

// enqueue is like request, and waits until the run is the last in the lock's queue.
func (c cli) enqueue(t *testing.T, name string, flags ...string) *process {
	t.Helper()
	queue := func() []any { q, _ := c.show(t, name)["queue"].([]any); return q }
	before := len(queue())
	p := c.request(t, name, flags...)
	pollCommand(t, "the run has a ticket", func() bool { return len(queue()) > before })
	return p
}

// listed waits until ls shows the lock with its holder, and returns that line.
func (c cli) listed(t *testing.T, name string) object {
	t.Helper()
	var lines []object
	pollCommand(t, name+" is listed", func() bool {
		lines = c.run(t, 0, "ls --quiet --json", name).objects(t)
		return len(lines) == 1
	})
	return lines[0]
}

func (p *process) release(t *testing.T) {
	t.Helper()
	must(t, p.stdin.Close())
	p.wait(t, 0)
}

func (p *process) exitCode(t *testing.T) int {
	t.Helper()
	testutil.Receive(t, "the end of "+p.cmd.String(), p.done)
	return p.cmd.ProcessState.ExitCode()
}

func (p *process) wait(t *testing.T, code int) {
	t.Helper()
	if got := p.exitCode(t); got != code {
		t.Fatalf("%s: exit code %d, want %d\n%s", p.cmd, got, code, readFile(t, p.output))
	}
}

// objects returns the complete JSON lines written so far.
func (p *process) objects(t *testing.T) (all []object) {
	t.Helper()
	for line := range strings.Lines(readFile(t, p.output)) {
		if strings.HasPrefix(line, "{") && strings.HasSuffix(line, "\n") {
			var o object
			must(t, json.Unmarshal([]byte(line), &o))
			all = append(all, o)
		}
	}
	return all
}

// event waits for an event of run --json.
func (p *process) event(t *testing.T, name string) (found object) {
	t.Helper()
	if !testutil.Poll(func() bool {
		found = find(p.objects(t), "event", name)
		return found != nil
	}) {
		t.Fatalf("%s: no event %q in:\n%s", p.cmd, name, readFile(t, p.output))
	}
	return found
}

// withField returns the first JSON line that has the given field.
func (p *process) withField(t *testing.T, field string) object {
	t.Helper()
	for _, o := range p.objects(t) {
		if _, ok := o[field]; ok {
			return o
		}
	}
	t.Fatalf("%s: no field %q in:\n%s", p.cmd, field, readFile(t, p.output))
	return nil
}

// An object is decoded JSON. Tokens are below 2^53, so float64 is exact.
type object = map[string]any

func find(objects []object, field, value string) object {
	for _, o := range objects {
		if o[field] == value {
			return o
		}
	}
	return nil
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	must(t, err)
	return string(b)
}

func (p *process) token(t *testing.T) int64 {
	t.Helper()
	return int64(p.event(t, "acquired")["token"].(float64))
}
