package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// A worker controls a worker process.
type worker struct {
	t       *trial
	cmd     *exec.Cmd
	in      io.WriteCloser
	out     *json.Decoder
	pending contestants.Request
	warmed  map[string]bool // the workloads that a JVM has run
}

// startWorker starts a worker for the trial's library, and waits until it has a client.
func (t *trial) startWorker(ttl time.Duration) (w *worker) {
	s := contestants.Settings{Library: t.contestant.Library, URL: t.url, TTL: ttl, Kind: t.benchmark.kind}
	if t.Profiles != "" {
		name := fmt.Sprint(t.benchmark.ID(), "-", t.contestant.Name, "-", len(t.workers)+1)
		s.Profile = filepath.Join(t.Profiles, strings.NewReplacer("/", "-", " ", "-").Replace(name))
	}
	if s.Library == contestants.Redisson {
		w = t.jvms.take(t)
		w.send(contestants.Request{Op: contestants.OpOpen, Settings: &s})
	} else {
		config, err := json.Marshal(s)
		t.check(err)
		w = t.spawn(string(config), t.executable())
		t.Cleanup(w.stop)
	}
	t.workers = append(t.workers, w)
	w.receive()
	return w
}

func (t *trial) spawn(config string, argv ...string) *worker {
	cmd := child(t.ctx, contestants.WorkerVariable+"="+config, argv...)
	in, err := cmd.StdinPipe()
	t.check(err)
	out, err := cmd.StdoutPipe()
	t.check(err)
	t.check(cmd.Start())
	return &worker{t: t, cmd: cmd, in: in, out: json.NewDecoder(out), pending: contestants.Request{Op: "start"}}
}

// executable returns the Go worker. A release has its own, which knows the same operations.
func (t *trial) executable() string {
	if t.program != "" {
		return t.program
	}
	if t.contestant.Commit != "" {
		return t.build("bench")
	}
	path, err := os.Executable()
	t.check(err)
	return path
}

// child returns a command with one more environment variable.
func child(ctx context.Context, variable string, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), variable)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = childAttributes()
	return cmd
}

func (w *worker) call(r contestants.Request) contestants.Reply {
	w.send(r)
	return w.receive()
}

func (w *worker) send(r contestants.Request) {
	w.pending = r
	w.t.check(json.NewEncoder(w.in).Encode(r))
}

func (w *worker) receive() (r contestants.Reply) {
	limit := w.pending.Limit()
	timer := time.AfterFunc(limit, w.kill)
	err := w.out.Decode(&r)
	switch {
	case !timer.Stop():
		w.t.Fatalf("%s: no reply within %v", w.pending.Op, limit.Round(time.Second))
	case err != nil:
		w.t.Fatalf("%s: read the worker's reply: %v", w.pending.Op, err)
	case r.Error != "":
		w.t.Fatalf("%s: %s", w.pending.Op, r.Error)
	}
	return r
}

func (w *worker) kill() { w.cmd.Process.Kill() }

// stop gives the worker time to write its profiles and close its client.
func (w *worker) stop() {
	w.in.Close()
	defer time.AfterFunc(5*time.Second, w.kill).Stop()
	w.cmd.Wait()
}
