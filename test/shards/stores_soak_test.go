//go:build soak && unix

package shards

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/url"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

// workerEnv makes the test binary run as a worker, until its standard input ends.
const workerEnv = "HOLDFAST_SHARD_WORKER"

func TestMain(m *testing.M) {
	var id, shards int
	var store string
	if _, err := fmt.Sscan(os.Getenv(workerEnv), &id, &shards, &store); err != nil {
		os.Exit(m.Run())
	}
	ctx, leave := context.WithCancel(context.Background())
	go func() { _, _ = io.Copy(io.Discard, os.Stdin); leave() }()
	locks, err := holdfast.Open(ctx, store, nil)
	if err == nil {
		defer locks.Close(context.Background())
		err = work(ctx, locks, id, shards, func(c claim) { _ = json.NewEncoder(os.Stdout).Encode(c) })
	}
	if err != context.Canceled {
		log.Fatal(err)
	}
}

// The groups mostly wait, so all run at once. The log shows how long each change took.
func TestGroupOnEveryStore(t *testing.T) {
	var all sync.WaitGroup
	var starting sync.Mutex
	run := func(name string, s stores.Store, shards, workers int) {
		t.Run(name, func(t *testing.T) {
			start := func() stores.Deployment {
				starting.Lock()
				defer starting.Unlock()
				return s.Start(t)
			}
			newFleet(t, start(), shards).run(workers)
		})
	}
	for _, s := range stores.Without(stores.Quorum) {
		all.Go(func() { run(s.Name, s, 24, 4) })
	}
	all.Go(func() { run("redis-1024", stores.Named("redis"), 1024, 32) })
	all.Wait()
}

func TestQuorumIsRefused(t *testing.T) {
	f := newFleet(t, stores.Named("redlock").Start(t), 24)
	if err := work(t.Context(), f.locks, 0, 24, f.record); !errors.Is(err, holdfast.ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", err)
	}
}

func newFleet(t *testing.T, d stores.Deployment, shards int) *fleet {
	locks, err := holdfast.Open(t.Context(), d.URL, nil)
	servertest.Check(t, err)
	t.Cleanup(func() { _ = locks.Close(t.Context()) })
	f := &fleet{T: t, shards: shards, slack: time.Minute, locks: locks}
	f.spawn = func(id int) controls { return f.startProcess(id, d) }
	f.outage = func(length time.Duration) {
		defer blockSQLite(t, d)()
		for _, server := range d.Servers {
			server.Freeze()
			defer server.Thaw()
		}
		time.Sleep(length)
	}
	return f
}

func (f *fleet) startProcess(id int, d stores.Deployment) controls {
	cmd := exec.CommandContext(f.Context(), os.Args[0])
	cmd.Env, cmd.Stderr = append(os.Environ(), fmt.Sprintf("%s=%d %d %s", workerEnv, id, f.shards, d.URL)), os.Stderr
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	servertest.Check(f, cmd.Start())
	var reading sync.WaitGroup
	f.Cleanup(reading.Wait)
	reading.Go(func() {
		for claims, c := json.NewDecoder(out), (claim{}); claims.Decode(&c) == nil; {
			f.record(c)
		}
		_ = cmd.Wait()
	})
	signal := func(s os.Signal) { servertest.Check(f, cmd.Process.Signal(s)) }
	return controls{
		leave: func() { _ = in.Close() },
		kill: func() {
			at := time.Now()
			signal(os.Kill)
			reading.Wait()
			f.bury(id, at)
		},
		freeze: func() {
			defer blockSQLite(f.T, d)() // A process that stops during a write is an outage, which is another step.
			signal(syscall.SIGSTOP)
		},
		thaw: func() { signal(syscall.SIGCONT) },
	}
}

// blockSQLite takes the write lock of an embedded store.
func blockSQLite(t *testing.T, d stores.Deployment) (unblock func()) {
	if len(d.Servers) > 0 {
		return func() {}
	}
	u, err := url.Parse(d.URL)
	servertest.Check(t, err)
	db, err := sql.Open("sqlite", u.Path+"/locks.db?_txlock=immediate&_pragma=busy_timeout(60000)")
	servertest.Check(t, err)
	tx, err := db.Begin()
	servertest.Check(t, err)
	return func() { servertest.Check(t, errors.Join(tx.Rollback(), db.Close())) }
}
