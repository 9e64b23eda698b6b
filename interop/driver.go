// Package interop tests that Holdfast shares locks with other libraries. Each
// library runs in a separate process, called a driver. README.md describes the driver
// protocol.
package interop

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// replyTimeout limits every wait for a driver.
const replyTimeout = 90 * time.Second

// A Driver is one test's handle on a driver process. Its methods are safe for
// concurrent use and fail the test on error.
type Driver struct {
	*process
	Hello Hello
	Peer  *Peer

	tb testing.TB
	id string // prefix that keeps this test's thread names unique
}

// process is a running driver, which tests may share.
type process struct {
	cmd    *exec.Cmd
	exited chan struct{} // closed when the process has exited

	mu      sync.Mutex // guards the following fields and writes to in
	in      io.WriteCloser
	lastID  int
	pending map[int]chan Reply
	stderr  bytes.Buffer
}

// Hello is a driver's reply to the hello request.
type Hello struct {
	Client  string   `json:"client"`
	Version string   `json:"version"`
	Ops     []string `json:"ops"`
}

// Request is a request to a driver. Times are in milliseconds. A zero TTL selects the
// library's default, and a negative Wait means no limit.
type Request struct {
	ID      int    `json:"id"`
	Op      string `json:"op"`
	Thread  string `json:"thread"`
	Kind    string `json:"kind,omitempty"`
	Name    string `json:"name,omitempty"`
	TTL     int64  `json:"ttl,omitempty"`
	Wait    int64  `json:"wait,omitempty"`
	Key     string `json:"key,omitempty"`
	Total   int    `json:"total,omitempty"`
	Threads int    `json:"threads,omitempty"`
}

// Reply is a driver's reply. For lock requests, At is the time of acquisition in Unix
// milliseconds.
type Reply struct {
	ID    int             `json:"id"`
	OK    bool            `json:"ok"`
	Value json.RawMessage `json:"value"`
	Token int64           `json:"token"`
	At    int64           `json:"at"`
	Error string          `json:"error"`
}

// Err returns the library's or driver's error, or nil if the request succeeded.
func (r Reply) Err() error {
	if r.OK {
		return nil
	}
	return fmt.Errorf("%s", r.Error)
}

// Start builds the peer's driver if necessary and starts it against the server at addr.
// The process is killed when the test ends.
func (p *Peer) Start(tb testing.TB, addr string) *Driver {
	tb.Helper()
	argv, dir := p.Build(tb)
	d := p.newDriver(tb, p.launch(tb, argv, dir, addr))
	tb.Cleanup(d.Kill)
	return d
}

// Share is like Start, but reuses one process until the test binary exits. The test
// must not stop or kill it.
func (p *Peer) Share(tb testing.TB, addr string) *Driver {
	tb.Helper()
	argv, dir := p.Build(tb)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shared == nil {
		p.shared = p.launch(tb, argv, dir, addr)
	}
	return p.newDriver(tb, p.shared)
}

func (p *Peer) launch(tb testing.TB, argv []string, dir, addr string) *process {
	tb.Helper()
	cmd := exec.Command(argv[0], slices.Concat(argv[1:], []string{addr}, p.Args)...)
	cmd.Dir = dir
	r := &process{cmd: cmd, exited: make(chan struct{}), pending: map[int]chan Reply{}}
	in, err := cmd.StdinPipe()
	if err != nil {
		tb.Fatal(err)
	}
	r.in = in
	out, err := cmd.StdoutPipe()
	if err != nil {
		tb.Fatal(err)
	}
	cmd.Stderr = syncWriter{&r.mu, &r.stderr}
	started := make(chan error)
	go r.run(out, started)
	if err := <-started; err != nil {
		tb.Fatalf("start the %s driver: %v", p.Name, err)
	}
	return r
}

// newDriver returns tb's handle on r.
func (p *Peer) newDriver(tb testing.TB, r *process) *Driver {
	tb.Helper()
	d := &Driver{process: r, Peer: p, tb: tb, id: rand.Text()}
	tb.Cleanup(d.logStderr)
	if err := json.Unmarshal(d.Must(Request{Op: "hello"}).Value, &d.Hello); err != nil {
		tb.Fatal(err)
	}
	return d
}

// run starts the process, dispatches its replies and waits for it to exit. It locks
// its OS thread, because Pdeathsig fires when the starting thread exits.
func (p *process) run(out io.Reader, started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread() // ending the thread would kill other children that it started
	dieWithParent(p.cmd)
	err := p.cmd.Start()
	started <- err
	if err != nil {
		return
	}
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var r Reply
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			r = Reply{Error: "invalid reply: " + lines.Text()}
		}
		p.mu.Lock()
		c := p.pending[r.ID]
		delete(p.pending, r.ID)
		p.mu.Unlock()
		if c != nil {
			c <- r
		}
	}
	_ = p.cmd.Wait()
	close(p.exited)
}

// logStderr logs the process's standard error if the test failed.
func (d *Driver) logStderr() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.tb.Failed() && d.stderr.Len() > 0 {
		d.tb.Logf("the %s driver wrote:\n%s", d.Peer.Name, d.stderr.String())
	}
}

// Kill ends the process with SIGKILL.
func (d *Driver) Kill() {
	_ = d.cmd.Process.Kill()
	<-d.exited
}

// Freeze stops the process to simulate a long garbage collection pause.
func (d *Driver) Freeze() { d.signal(syscall.SIGSTOP) }

// Thaw resumes a frozen process.
func (d *Driver) Thaw() { d.signal(syscall.SIGCONT) }

func (d *Driver) signal(s syscall.Signal) {
	d.tb.Helper()
	if err := d.cmd.Process.Signal(s); errors.Is(err, os.ErrProcessDone) {
		<-d.exited
		d.tb.Fatalf("the %s driver has exited: %v", d.Peer.Name, d.cmd.ProcessState)
	} else if err != nil {
		d.tb.Fatal(err)
	}
}

// Supports reports whether the library supports op.
func (d *Driver) Supports(op string) bool { return slices.Contains(d.Hello.Ops, op) }

// Send sends a request and returns a channel to pass to Await.
func (d *Driver) Send(r Request) <-chan Reply {
	d.tb.Helper()
	c := make(chan Reply, 1)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastID++
	r.ID, r.Thread = d.lastID, d.id+r.Thread
	d.pending[r.ID] = c
	line, err := json.Marshal(r)
	if err == nil {
		_, err = d.in.Write(append(line, '\n'))
	}
	if err != nil {
		c <- Reply{Error: err.Error()}
	}
	return c
}

// Call sends a request and waits for its reply.
func (d *Driver) Call(r Request) Reply {
	d.tb.Helper()
	c := d.Send(r)
	return d.Await(c)
}

// Await waits for a reply. It returns an error reply if the process exits first.
func (d *Driver) Await(c <-chan Reply) Reply {
	d.tb.Helper()
	select {
	case r := <-c:
		return r
	case <-d.exited:
		select {
		case r := <-c:
			return r
		default:
			return Reply{Error: "the driver has exited"}
		}
	case <-time.After(replyTimeout):
		d.tb.Fatalf("%s did not reply within %v", d.Peer.Name, replyTimeout)
		return Reply{}
	}
}

// Must is Call for a request that must succeed.
func (d *Driver) Must(r Request) Reply {
	d.tb.Helper()
	reply := d.Call(r)
	if err := reply.Err(); err != nil {
		d.mu.Lock()
		stderr := strings.TrimSpace(d.stderr.String())
		d.mu.Unlock()
		d.tb.Fatalf("%s: %s %s: %v %s", d.Peer.Name, r.Op, r.Name, err, stderr)
	}
	return reply
}

// Acquired reports whether a trylock or lock request acquired the lock.
func (r Reply) Acquired() bool { return string(r.Value) == "true" }

type syncWriter struct {
	mu *sync.Mutex
	b  *bytes.Buffer
}

func (w syncWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.Write(p)
}
