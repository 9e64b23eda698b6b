//go:build linux || darwin || freebsd

package compat

import (
	"context"
	"database/sql"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	_ "github.com/holdfast-go/holdfast/store/memstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
)

// A storeKind is a store configuration with a stored format of its own.
type storeKind struct {
	name    string
	servers int // Redis servers; 0 for SQLite
	query   string
}

// longTTL is the longest TTL allowed. It outlasts any machine's uptime, against
// which SQLite measures expiry.
const longTTL = 10 * 365 * 24 * time.Hour

var (
	sqliteKind = storeKind{"sqlite", 0, ""}
	hashKind   = storeKind{"redis-hash", 1, ""}
	// Once counters may have expired, a node falls back on its highest token, which
	// would hide an ignored counter. token_ttl=0 prevents that.
	quorumKind = storeKind{"quorum", 3, "&token_ttl=0&max_ttl=" + longTTL.String()}
	storeKinds = []storeKind{
		sqliteKind,
		hashKind,
		// Without peers=none, waiters poll and would not depend on the channel's name.
		{"redis-string", 1, "&layout=string&peers=none"},
		quorumKind,
	}
)

const noQuarantine = "&quarantine=off"

// A store is a SQLite directory or a set of Redis servers for one test.
type store struct {
	url     string
	dir     string
	servers []*redistest.Server
}

func (k storeKind) start(t *testing.T) (s store) {
	t.Helper()
	if k.servers == 0 {
		s.dir = filepath.Join(t.TempDir(), "state")
		s.url = "sqlite:" + s.dir
		return s
	}
	var addrs []string
	for range k.servers {
		server := redistest.Start(t, redistest.Spec{})
		s.servers, addrs = append(s.servers, server), append(addrs, server.Addr())
	}
	rest := strings.Join(addrs, ",") + "?prefix=app:&timeout=1m" + k.query
	s.url = "redis://" + rest
	if k.servers > 1 {
		s.url = "redlock://" + rest + noQuarantine
	}
	return s
}

func (s store) execSQL(t *testing.T, query string, args ...any) {
	t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(s.dir, "locks.db")+"?_pragma=busy_timeout(60000)")
	must(t, err)
	defer db.Close()
	_, err = db.Exec(query, args...)
	must(t, err)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, url string, o holdfast.Options) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, &o)
	must(t, err)
	t.Cleanup(func() { must(t, c.Close(context.Background())) })
	return c
}

const moduleRoot = "../.."

// build compiles the command in a source tree and returns the binary's path.
func build(t *testing.T, tree string) string {
	t.Helper()
	return buildProgram(t, tree, "./cmd/holdfast")
}

func buildProgram(t *testing.T, tree, dir string) string {
	t.Helper()
	bin := filepath.Join(t.TempDir(), filepath.Base(dir))
	runTool(t, "go", "-C", tree, "build", "-buildvcs=false", "-ldflags=-s -w", "-o", bin, dir)
	return bin
}

func runTool(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
}

// A cli is one build of the command, pointed at one store.
type cli struct{ bin, url string }

// A process is a running command.
type process struct {
	cmd    *exec.Cmd
	stdin  io.Closer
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
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "HOLDFAST_STORE=" + c.url}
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
	t.Cleanup(func() { <-p.done })
	return p
}

// run runs the command to its end and checks the exit code.
func (c cli) run(t *testing.T, code int, line string, args ...string) *process {
	t.Helper()
	p := c.start(t, line, args...)
	p.wait(t, code)
	return p
}

// hold acquires a lock, which is held until release.
func (c cli) hold(t *testing.T, name string) *process {
	t.Helper()
	p := c.start(t, "run --json --ttl "+longTTL.String(), "--label", "label-"+name, name, "--", "cat")
	p.event(t, "started")
	return p
}

// listed waits until ls shows the lock with its holder, and returns that line.
func (c cli) listed(t *testing.T, name string) object {
	t.Helper()
	var lines []object
	testutil.Eventually(t, name+" is listed", func() bool {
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
