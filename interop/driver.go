// Package interop drives the clients of other libraries, each in a process of its
// own, against one Redis together with Holdfast. README.md has the protocol.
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

// patience bounds every wait for a driver.
const patience = 90 * time.Second

// A Driver is a test's hold of a running process that drives a client. Its methods
// may be called from any goroutine; those that fail end the test.
type Driver struct {
	*process
	Hello Hello
	Peer  *Peer // what was started

	tb testing.TB
	id string // begins the names of its threads, which other tests do not use
}

// process is a driver that runs, for one test or for all.
type process struct {
	cmd   *exec.Cmd
	ended chan struct{} // closed when the process has ended

	mu      sync.Mutex // protects what follows, and writes
	in      io.WriteCloser
	last    int
	waiting map[int]chan Reply
	stderr  bytes.Buffer
}

// Hello is what a driver says of itself.
type Hello struct {
	Client  string   `json:"client"`
	Version string   `json:"version"`
	Ops     []string `json:"ops"`
}

// Request is what a driver is asked. Times are in milliseconds; a zero TTL means
// the library's default, a negative Wait for ever.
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

// Reply is what it answers. At is when it had what it was asked for, in Unix
// milliseconds, where that matters.
type Reply struct {
	ID    int             `json:"id"`
	OK    bool            `json:"ok"`
	Value json.RawMessage `json:"value"`
	Token int64           `json:"token"`
	At    int64           `json:"at"`
	Error string          `json:"error"`
}

// Err is what the library, or the driver, said of a request that failed.
func (r Reply) Err() error {
	if r.OK {
		return nil
	}
	return fmt.Errorf("%s", r.Error)
}

// Start builds the peer's driver, unless this machine has done so, and starts it
// with a Redis. The process ends with the test.
func (p *Peer) Start(tb testing.TB, addr string) *Driver {
	tb.Helper()
	argv, dir := p.Build(tb)
	d := p.drive(tb, p.launch(tb, argv, dir, addr))
	tb.Cleanup(d.Kill)
	return d
}

// Share is Start for a test that neither stops nor kills the process: one serves
// all of them, and ends with the last.
func (p *Peer) Share(tb testing.TB, addr string) *Driver {
	tb.Helper()
	argv, dir := p.Build(tb)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shared == nil {
		p.shared = p.launch(tb, argv, dir, addr)
	}
	return p.drive(tb, p.shared)
}

func (p *Peer) launch(tb testing.TB, argv []string, dir, addr string) *process {
	tb.Helper()
	cmd := exec.Command(argv[0], slices.Concat(argv[1:], []string{addr}, p.Args)...)
	cmd.Dir = dir
	r := &process{cmd: cmd, ended: make(chan struct{}), waiting: map[int]chan Reply{}}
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
	go r.attend(out, started)
	if err := <-started; err != nil {
		tb.Fatalf("start the driver of %s: %v", p.Name, err)
	}
	return r
}

// drive lets a test use a process.
func (p *Peer) drive(tb testing.TB, r *process) *Driver {
	tb.Helper()
	d := &Driver{process: r, Peer: p, tb: tb, id: rand.Text()}
	tb.Cleanup(d.report)
	if err := json.Unmarshal(d.Must(Request{Op: "hello"}).Value, &d.Hello); err != nil {
		tb.Fatal(err)
	}
	return d
}

// attend starts the process, reads what it says and waits for its end, all in one
// thread: the process dies with the thread that started it.
func (p *process) attend(out io.Reader, started chan<- error) {
	runtime.LockOSThread()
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
			r = Reply{Error: "the driver said " + lines.Text()}
		}
		p.mu.Lock()
		c := p.waiting[r.ID]
		delete(p.waiting, r.ID)
		p.mu.Unlock()
		if c != nil {
			c <- r
		}
	}
	_ = p.cmd.Wait()
	close(p.ended)
}

// report shows what the process wrote if the test has failed.
func (d *Driver) report() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.tb.Failed() && d.stderr.Len() > 0 {
		d.tb.Logf("the driver of %s wrote:\n%s", d.Peer.Name, d.stderr.String())
	}
}

// Kill ends the process with SIGKILL.
func (d *Driver) Kill() {
	_ = d.cmd.Process.Kill()
	<-d.ended
}

// Freeze stops the process, as a long pause of a garbage collector would.
func (d *Driver) Freeze() { d.signal(syscall.SIGSTOP) }

// Thaw lets it go on.
func (d *Driver) Thaw() { d.signal(syscall.SIGCONT) }

func (d *Driver) signal(s syscall.Signal) {
	d.tb.Helper()
	if err := d.cmd.Process.Signal(s); errors.Is(err, os.ErrProcessDone) {
		<-d.ended
		d.tb.Fatalf("the driver of %s has ended: %v", d.Peer.Name, d.cmd.ProcessState)
	} else if err != nil {
		d.tb.Fatal(err)
	}
}

// Supports reports whether the client has an operation.
func (d *Driver) Supports(op string) bool { return slices.Contains(d.Hello.Ops, op) }

// Send sends a request. The reply comes on the channel; if the process ends
// before, a Reply with an error does.
func (d *Driver) Send(r Request) <-chan Reply {
	d.tb.Helper()
	c := make(chan Reply, 1)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.last++
	r.ID, r.Thread = d.last, d.id+r.Thread
	d.waiting[r.ID] = c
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

// Await waits for a reply.
func (d *Driver) Await(c <-chan Reply) Reply {
	d.tb.Helper()
	select {
	case r := <-c:
		return r
	case <-d.ended:
		select {
		case r := <-c:
			return r
		default:
			return Reply{Error: "the driver has ended"}
		}
	case <-time.After(patience):
		d.tb.Fatalf("%s did not answer in %v", d.Peer.Name, patience)
		return Reply{}
	}
}

// Must is Call for a request that must succeed.
func (d *Driver) Must(r Request) Reply {
	d.tb.Helper()
	a := d.Call(r)
	if err := a.Err(); err != nil {
		d.mu.Lock()
		said := strings.TrimSpace(d.stderr.String())
		d.mu.Unlock()
		d.tb.Fatalf("%s: %s %s: %v %s", d.Peer.Name, r.Op, r.Name, err, said)
	}
	return a
}

// Got reports whether a reply to trylock or lock says that the lock was taken.
func (r Reply) Got() bool { return string(r.Value) == "true" }

type syncWriter struct {
	mu *sync.Mutex
	b  *bytes.Buffer
}

func (w syncWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.Write(p)
}
