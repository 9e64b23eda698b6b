package integration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// A mergeEnv makes the operations of a store arrive in one batch.
type mergeEnv struct {
	*testing.T
	ctx   context.Context
	store *redisstore.Store
}

func newMergeEnv(t *testing.T, url string) mergeEnv {
	_, store := openStore(t, url, *longTimeout)
	testhook.PauseRegistry(store)
	return mergeEnv{t, waitContext(t), store}.warmUp()
}

// warmUp completes the handshakes, including the one that follows the first batch.
func (m mergeEnv) warmUp() mergeEnv {
	r := m.request("warm up")
	release := func() { _, _ = m.store.Release(m.ctx, driver.Hold{Name: r.Name, Owner: r.Owner}) }
	release()
	m.together(release, release)
	_, _ = m.store.Try(m.ctx, r)
	release()
	return m
}

func (m mergeEnv) request(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: ownerid.New("00000000-0000-4000-8000-000000000000"), TTL: time.Hour}
}

func (m mergeEnv) requests(prefix string, n int) (requests []driver.Request) {
	for i := range n {
		requests = append(requests, m.request(fmt.Sprint(prefix, i)))
	}
	return requests
}

// together runs operations in one batch per server, in the given order.
func (m mergeEnv) together(ops ...func()) {
	m.Helper()
	var wg sync.WaitGroup
	defer wg.Wait()
	defer testhook.TakeLanes(m.store)()
	for i, op := range ops {
		wg.Go(op)
		testutil.Eventually(m, "the operation is queued", func() bool { return testhook.QueuedCalls(m.store) > i })
	}
}

func (m mergeEnv) try(r driver.Request, want error) func() {
	return func() {
		if _, err := m.store.Try(m.ctx, r); !errors.Is(err, want) {
			m.Errorf("Try of %q: %v, want %v", r.Name, err, want)
		}
	}
}

func (m mergeEnv) busy(held driver.Request) func() {
	return func() {
		_, err := m.store.Try(m.ctx, m.request(held.Name))
		if b, ok := errors.AsType[*driver.Busy](err); !ok || b.Owner != held.Owner {
			m.Errorf("Try of %q: %v, want it held by %s", held.Name, err, held.Owner)
		}
	}
}

func (m mergeEnv) release(r driver.Request, freed bool) func() {
	return func() {
		if got, err := m.store.Release(m.ctx, driver.Hold{Name: r.Name, Owner: r.Owner}); err != nil || got.Freed != freed {
			m.Errorf("Release of %q: %+v, %v; want Freed = %t", r.Name, got, err, freed)
		}
	}
}

// checkExclusion acquires locks in a batch, checks them one by one, and releases them in a batch.
func (m mergeEnv) checkExclusion(requests []driver.Request) {
	var tries, releases []func()
	for _, r := range requests {
		tries, releases = append(tries, m.try(r, nil)), append(releases, m.release(r, true))
	}
	m.together(tries...)
	for _, r := range requests {
		m.busy(r)()
	}
	m.together(releases...)
}

// useEach acquires and releases each lock, so that its server has had a handshake.
func (m mergeEnv) useEach(requests []driver.Request) {
	for _, r := range requests {
		r = m.request(r.Name)
		m.try(r, nil)()
		m.release(r, true)()
	}
}

func TestBatchIsOneScriptCall(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	s.Do("LPUSH", "list", "data")
	s.Do("SET", "{corrupt}:hf:token", "text")
	monitor := s.Monitor()
	for range 2 { // the second client finds the token mark, and probes the server later
		m := newMergeEnv(t, s.URL())
		r := m.request("k")
		sentCommands(monitor)
		m.together(m.try(r, nil), m.try(m.request("list"), driver.ErrKind), m.busy(r), m.try(r, nil),
			m.try(m.request("corrupt"), driver.ErrCorrupt), m.release(r, true), m.release(r, false))
		if got := sentCommands(monitor); !slices.Equal(got, []string{"evalsha"}) {
			t.Errorf("the batch sent %q, want one script call", got)
		}
	}
}

func TestDeniedOperationFailsAlone(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	s.Do("ACL", "SETUSER", "app", "on", ">secret", "+@all", "~{*", "~allowed*", "~warm*")
	m := newMergeEnv(t, "redis://app:secret@"+s.Addr())
	r := m.requests("allowed", 3)
	m.together(m.try(r[0], nil), m.try(m.request("denied"), driver.ErrRefused), m.try(r[1], nil))
	s.Do("ACL", "SETUSER", "app", "-hset")
	m.together(m.release(r[0], true), m.try(r[2], driver.ErrRefused), m.release(r[1], true))
}

// A proxy may accept a call for several locks and run it on the shard of the first.
func TestBatchKeepsLocksOnTheirShards(t *testing.T) {
	t.Parallel()
	shards := []*redistest.Server{redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{})}
	for mode, rules := range redistest.ProxyModes() {
		for _, marked := range []bool{false, true} { // data from a single server includes its mark
			t.Run(fmt.Sprint(mode, " ", marked), func(t *testing.T) {
				for _, s := range shards {
					if s.Do("FLUSHALL"); marked {
						s.Do("SET", "{hf:mark}", "1")
					}
				}
				// INFO goes to the first shard. Let the handshake's script agree with it.
				p := redistest.NewProxy(t, rules, shards[0], shards[1], shards[0])
				if p.Shard("{hf:epoch}") != shards[0] {
					p = redistest.NewProxy(t, rules, shards[0], shards[0], shards[1])
				}
				m := newMergeEnv(t, p.URL())
				requests := append(m.requests("job", 6), m.requests("{tag}", 2)...)
				m.useEach(requests)
				m.checkExclusion(requests)
			})
		}
	}
}

func TestBatchWaitsForReplicas(t *testing.T) {
	t.Parallel()
	m := newMergeEnv(t, redistest.Start(t, redistest.Spec{}).URL()+"?replicas=1&replicas_timeout=10ms")
	r := m.request("k")
	m.together(m.try(r, driver.ErrNotReplicated), m.busy(r), m.try(r, driver.ErrNotReplicated))
}

// Each operation learns that a user's client has sent its batch twice.
func TestResentBatch(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{userClient: &redis.Options{ReadTimeout: waitTimeout}})
	m := mergeEnv{t, waitContext(t), e.store}.warmUp()
	held, err := m.store.Try(m.ctx, m.request("held"))
	e.must(err)
	e.link.HoldReplies(e.key("resent"))
	reset := async(func() error {
		e.link.WaitReply(t, e.key("resent"))
		e.link.Reset()
		e.link.Resume()
		return nil
	})
	m.together(func() {
		if g, err := m.store.Try(m.ctx, m.request("resent")); err != nil || !g.Copies {
			t.Errorf("Try: %+v, %v; want a grant with Copies", g, err)
		}
	}, m.try(m.request("resent"), driver.ErrUnknown), func() {
		if r, err := m.store.Release(m.ctx, held.Hold); err != nil || !r.Freed {
			t.Errorf("Release: %+v, %v; want Freed", r, err)
		}
	})
	<-reset
}

// A caller that leaves a batch in flight affects neither the other calls nor the lane.
func TestCancelInBatch(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{})
	m := mergeEnv{t, waitContext(t), e.store}.warmUp()
	ctx, cancel := context.WithCancel(m.ctx)
	e.link.HoldReplies(e.key("canceled"))
	go func() {
		defer cancel()
		e.link.WaitReply(t, e.key("canceled"))
	}()
	m.together(func() {
		mergeEnv{t, ctx, e.store}.try(m.request("canceled"), driver.ErrUnknown)()
		e.link.Resume()
	}, m.try(m.request("other"), nil))
	e.must(testutil.Receive(t, "all lanes", async(func() error { testhook.TakeLanes(e.store)(); return nil })))
}

// A release cannot rely on the epoch of a server that has lost the pinned script. It must not
// load that script either, which would hide a failover from other clients.
func TestReleaseDoesNotLoadPinnedScript(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	m := newMergeEnv(t, s.URL())
	r := m.requests("k", 2)
	m.together(m.try(r[0], nil), m.try(r[1], nil))
	s.Do("SCRIPT", "FLUSH")
	m.together(m.release(r[0], true), m.release(r[1], true))
	pinned, _ := testhook.ScriptSHAs(redisstore.HashLayout, s.Do("INFO", "replication").(string))
	plain := script.NewSet(script.Config{}).Batch.SHA() // the pinned one of a client that may not read INFO
	for _, sha := range []string{pinned, plain} {
		if s.Do("SCRIPT", "EXISTS", sha).([]any)[0] != int64(0) {
			t.Errorf("a release loaded the pinned script %s", sha)
		}
	}
	// A new client finds the mark and expects the script to be there.
	if err := openURL(t, s.URL()).Do(m.ctx, "k", noop); err != nil {
		t.Error(err)
	}
}

// In a cluster, a batch spans slots, and is split while one of them moves.
func TestBatchInCluster(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	m := newMergeEnv(t, "redis+cluster://"+c.Nodes[0].Addr())
	requests := append(m.requests("job", 6), m.requests("{tag}", 2)...)
	m.useEach(requests)
	m.checkExclusion(requests)

	r := m.requests("{tag}moving", 4)
	m.together(m.try(r[0], nil), m.try(r[1], nil), m.try(r[2], nil))
	move := c.StartMove("{tag}", newClusterEnv(t, c).otherMaster("{tag}"))
	move.MigrateKeys(r[0].Name)
	m.together(m.release(r[0], true), m.release(r[1], true), m.busy(r[2]), m.try(r[3], nil))
	move.MigrateKeys()
	move.Finish()
	m.busy(r[3])()
}
