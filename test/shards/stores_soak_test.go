//go:build soak && unix

package shards

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

// workerEnv makes the test binary run as a worker, until its standard input ends.
const workerEnv = "HOLDFAST_SHARD_WORKER"

func TestMain(m *testing.M) {
	var id, shards int
	var q quirk
	var store string
	if _, err := fmt.Sscan(os.Getenv(workerEnv), &id, &shards, &q, &store); err != nil {
		os.Exit(m.Run())
	}
	ctx, leave := context.WithCancel(context.Background())
	go func() { _, _ = io.Copy(io.Discard, os.Stdin); leave() }()
	locks, err := holdfast.Open(ctx, store, nil)
	if err == nil {
		defer locks.Close(context.Background())
		err = work(ctx, locks, id, shards, q.behavior(func() { os.Exit(1) }), func(c claim) { _ = json.NewEncoder(os.Stdout).Encode(c) })
	}
	if err != context.Canceled {
		log.Fatal(err)
	}
}

// The groups mostly wait, so all run at once. The log shows how long each change took.
func TestGroupOnEveryStore(t *testing.T) {
	t.Parallel()
	var group stores.Group
	defer group.Wait()
	run := func(name string, s stores.Store, shards, workers int) {
		group.Run(t, name, func(t *testing.T, started func()) {
			f := newFleet(t, s.Start(t), shards)
			started()
			f.run(workers)
		})
	}
	run("redis-1024", stores.Named("redis"), 1024, 32)
	for _, s := range sample.Pick(t.Name(), 4, stores.Without(stores.Quorum)) {
		run(s.Name, s, 24, 4)
	}
}

// The log has the figures of bench/README.md.
func TestBadWorkersOnServers(t *testing.T) {
	t.Parallel()
	var group stores.Group
	defer group.Wait()
	for _, store := range []string{"redis", "postgres"} {
		for name, run := range badWorkers {
			group.Run(t, store+"/"+name, func(t *testing.T, started func()) {
				f := newFleet(t, stores.Named(store).Start(t), 24)
				started()
				defer f.checkExclusion(t)
				run(f)
			})
		}
	}
}

func TestQuorumIsRefused(t *testing.T) {
	f := newFleet(t, stores.Named("redlock").Start(t), 24)
	if err := work(t.Context(), f.locks, 0, 24, behavior{}, f.record); !errors.Is(err, holdfast.ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", err)
	}
}

func newFleet(t *testing.T, d stores.Deployment, shards int) *fleet {
	f := &fleet{T: t, shards: shards, slack: time.Minute, locks: d.Client(t, nil), live: make(map[int]controls)}
	f.spawn = func(id int, q quirk) controls { return f.startProcess(id, q, d) }
	f.outage = func(length time.Duration) { d.Pause(t, length) }
	return f
}

func (f *fleet) startProcess(id int, q quirk, d stores.Deployment) controls {
	cmd := exec.CommandContext(f.Context(), os.Args[0])
	cmd.Env, cmd.Stderr = append(os.Environ(), fmt.Sprintf("%s=%d %d %d %s", workerEnv, id, f.shards, q, d.URL)), os.Stderr
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	servertest.Check(f, cmd.Start())
	ended := make(chan struct{})
	f.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		for claims, c := json.NewDecoder(out), (claim{}); claims.Decode(&c) == nil; {
			f.record(c)
		}
		_ = cmd.Wait()
	}()
	signal := func(s os.Signal) { servertest.Check(f, cmd.Process.Signal(s)) }
	return controls{
		ended: ended,
		leave: func() { _ = in.Close() },
		kill: func() {
			at := time.Now()
			signal(os.Kill)
			<-ended
			f.bury(id, at)
		},
		freeze: func() {
			defer d.BlockWrites(f)() // A process that stops during a write is an outage, which is another step.
			signal(syscall.SIGSTOP)
		},
		thaw: func() { signal(syscall.SIGCONT) },
	}
}
