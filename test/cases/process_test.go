//go:build unix

package cases_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
)

// helperStoreEnv names the environment variable that makes the test binary run as a
// helper process. Its value is the store URL.
const helperStoreEnv = "HOLDFAST_CASES_HELPER"

// helper is the state of a helper process. The process reads one request per line
// from stdin and writes one reply per line to stdout.
type helper struct {
	locks  *holdfast.Client
	leases map[string]*holdfast.Lease
}

func runHelper(url string) {
	locks, err := holdfast.Open(context.Background(), url, &holdfast.Options{Label: "same label"})
	if err != nil {
		fmt.Println("error", err)
		return
	}
	p := &helper{locks: locks, leases: map[string]*holdfast.Lease{}}
	p.churn("warm-up "+locks.ID(), "1") // connect before any request with a short TTL
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		fmt.Println(p.handle(strings.Fields(in.Text())))
	}
}

func (p *helper) handle(words []string) string {
	switch name := words[1]; words[0] {
	case "lock":
		return p.lock(name, words[2], (*holdfast.Mutex).Lock)
	case "try":
		return p.lock(name, words[2], (*holdfast.Mutex).TryLock)
	case "unlock":
		return formatReply(p.leases[name].Unlock())
	case "check":
		return formatReply(p.leases[name].Check())
	case "alive":
		return formatReply(p.leases[name].Context().Err())
	case "spin":
		return spinUntilEnded(p.leases[name])
	case "churn":
		return p.churn(name, words[2])
	case "pid":
		return strconv.Itoa(os.Getpid())
	}
	return "error unknown request"
}

func (p *helper) lock(name, ttl string, acquire func(*holdfast.Mutex, context.Context) (*holdfast.Lease, error)) string {
	d, err := time.ParseDuration(ttl)
	if err != nil {
		return formatReply(err)
	}
	l, err := acquire(p.locks.Mutex(name, &holdfast.MutexOptions{TTL: d}), context.Background())
	if err == nil {
		p.leases[name] = l
	}
	return formatReply(err)
}

// spinUntilEnded polls the lease's context until it ends. It returns "stale" if the
// context is ever still live after the deadline.
func spinUntilEnded(l *holdfast.Lease) string {
	for {
		deadline, now := l.Deadline(), time.Now()
		err := l.Context().Err()
		switch {
		case err != nil:
			return formatReply(err)
		case now.After(deadline):
			return "stale"
		}
	}
}

// churn acquires and releases name repeatedly and returns each lease's fingerprint
// and token.
func (p *helper) churn(name, times string) string {
	n, err := strconv.Atoi(times)
	if err != nil {
		return formatReply(err)
	}
	fields := []string{"ok"}
	for range n {
		err := p.locks.Do(context.Background(), name, func(_ context.Context, l *holdfast.Lease) error {
			fields = append(fields, l.Fingerprint()+"/"+strconv.FormatInt(l.Token(), 10))
			return nil
		})
		if err != nil {
			return formatReply(err)
		}
	}
	return strings.Join(fields, " ")
}

// formatReply returns a status word, followed by the error's text if there is one.
func formatReply(err error) string {
	word := "error"
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, holdfast.ErrLost), errors.Is(err, context.Canceled):
		word = "lost"
	case errors.Is(err, holdfast.ErrHeld):
		word = "held"
	}
	return word + " " + strings.ReplaceAll(err.Error(), "\n", " ")
}

// process is the test's handle on a helper process.
type process struct {
	env *env
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

// process starts a helper process that is killed when the test ends.
func (e *env) process() *process {
	e.Helper()
	p, err := e.processWith(nil)
	if err != nil {
		e.Fatal(err)
	}
	return p
}

func (e *env) processWith(attr *syscall.SysProcAttr) (*process, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{env: e, cmd: exec.Command(exe)}
	p.cmd.Env = append(os.Environ(), helperStoreEnv+"="+e.url)
	p.cmd.Stderr = os.Stderr
	p.cmd.SysProcAttr = attr
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewReader(out)
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	e.Cleanup(p.kill)
	return p, nil
}

// send writes a request without waiting for the reply.
func (p *process) send(format string, args ...any) {
	p.env.Helper()
	if _, err := fmt.Fprintf(p.in, format+"\n", args...); err != nil {
		p.env.Fatal(err)
	}
}

// reply reads the next reply.
func (p *process) reply() string {
	p.env.Helper()
	line, err := p.out.ReadString('\n')
	if err != nil {
		p.env.Fatalf("reading the helper's reply: %v", err)
	}
	return strings.TrimSpace(line)
}

// call sends a request and returns the first word of the reply.
func (p *process) call(format string, args ...any) string {
	p.env.Helper()
	p.send(format, args...)
	word, _, _ := strings.Cut(p.reply(), " ")
	return word
}

// must sends a request and stops the test unless it succeeds.
func (p *process) must(format string, args ...any) {
	p.env.Helper()
	p.send(format, args...)
	if a := p.reply(); a != "ok" {
		p.env.Fatalf("%s: %s", fmt.Sprintf(format, args...), a)
	}
}

func (p *process) signal(s syscall.Signal) {
	p.env.Helper()
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.env.Error(err)
	}
}

func (p *process) freeze() { p.signal(syscall.SIGSTOP) }
func (p *process) thaw()   { p.signal(syscall.SIGCONT) }

// kill kills the process and waits for it to exit. It is idempotent.
func (p *process) kill() {
	p.env.Helper()
	if p.cmd.ProcessState == nil {
		p.signal(syscall.SIGKILL)
		_ = p.cmd.Wait() // the error only reports the signal
	}
}
