package integration

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// An addressEnv is a master and its replica behind one address, like a managed service.
// The embedded Server is the current master.
type addressEnv struct {
	*testEnv
	standby *redistest.Server
	address *redistest.Link
}

func newAddressEnv(t *testing.T, layout redisstore.Layout) *addressEnv {
	spec := redistest.Spec{Args: []string{"--repl-diskless-sync", "no"}}
	e := &addressEnv{testEnv: newEnv(t, redistest.Start(t, spec), layout), standby: redistest.Start(t, spec)}
	e.address = redistest.NewLink(t, e.Addr())
	e.replicate()
	return e
}

// replicate makes the standby a replica of the master, and waits until it has all writes.
func (e *addressEnv) replicate() {
	host, port, _ := net.SplitHostPort(e.Addr())
	e.standby.Do("REPLICAOF", host, port)
	mark := time.Now().String()
	e.Do("SET", "mark", mark)
	testutil.Eventually(e, "the replica is in sync", func() bool {
		got, _ := e.standby.TryDo("GET", "mark")
		return got == mark
	})
}

// promote makes the standby the master, without moving the address.
func (e *addressEnv) promote() {
	e.replicate()
	e.standby.Do("REPLICAOF", "NO", "ONE")
	e.Server, e.standby = e.standby, e.Server
}

// failOver moves the address to the promoted standby. The old master keeps its clients. It
// does not replicate yet, so any reply from it is out of date.
func (e *addressEnv) failOver() {
	e.promote()
	e.address.Redirect(e.Addr())
	redistest.Demote(e.T, e.standby)
}

// newClient returns a lock client over a user's client with many pooled connections.
func (e *addressEnv) newClient(o redis.Options, wrap bool) *holdfast.Client {
	o.Addr, o.PoolSize, o.ReadTimeout = e.address.Addr(), 30, waitTimeout
	rdb := redis.NewClient(&o)
	var wg sync.WaitGroup
	for range 12 {
		wg.Go(func() { rdb.Do(e.Context(), "BLPOP", "empty", "0.05") })
		wg.Go(func() {
			pipe := rdb.Pipeline()
			pipe.Do(e.Context(), "BLPOP", "empty", "0.05")
			_, _ = pipe.Exec(e.Context())
		})
	}
	wg.Wait()
	if wrap {
		return e.over(wrappedClient{rdb})
	}
	return e.over(rdb)
}

func forEachAddressClient(t *testing.T, f func(*addressEnv, *holdfast.Client)) {
	t.Parallel()
	byURL := func(e *addressEnv) *holdfast.Client { return e.openAt(e.address.Addr()) }
	for name, open := range map[string]func(*addressEnv) *holdfast.Client{
		"URL": byURL,
		"string layout": func(e *addressEnv) *holdfast.Client {
			e.layout = redisstore.StringLayout
			return byURL(e)
		},
		"INFO denied": func(e *addressEnv) *holdfast.Client {
			e.Do("ACL", "SETUSER", "default", "-info")
			e.standby.Do("ACL", "SETUSER", "default", "-info")
			return byURL(e)
		},
		"defaults": func(e *addressEnv) *holdfast.Client { return e.newClient(redis.Options{}, false) },
		"RESP2": func(e *addressEnv) *holdfast.Client {
			return e.newClient(redis.Options{Protocol: 2, MaxRetries: -1}, false)
		},
		"wrapped": func(e *addressEnv) *holdfast.Client { return e.newClient(redis.Options{PoolFIFO: true}, true) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newAddressEnv(t, redisstore.HashLayout)
			f(e, open(e))
		})
	}
}

// Each operation succeeds on the new master, even as the first one after a failover.
func TestFirstOperationAfterFailover(t *testing.T) {
	forEachAddressClient(t, func(e *addressEnv, c *holdfast.Client) {
		before := e.nextToken(c, "free")
		e.failOver()
		e.checkIncreasing(before, e.nextToken(c, "free"))

		l := e.lock(c, "held", longTTL)
		e.failOver()
		e.noError(nil, l.Extend(e.Context(), 2*time.Hour))
		if ttl := e.pttl(e.key("held")); ttl < time.Hour.Milliseconds() {
			e.Errorf("the new master has a TTL of %d ms after Extend", ttl)
		}
		e.failOver()
		e.unlock(l)
		if e.Do("EXISTS", e.key("held")) != int64(0) {
			e.Error("the new master still has the lock after Unlock")
		}

		e.failOver()
		e.noError(nil, c.Ping(e.Context()))
	})
}

// A request that writes nothing must not take its result from the old master either.
func TestNoStaleReplies(t *testing.T) {
	const owner = "0b1d7a52-6f0e-4c58-9a44-5d3c2e1f0a9b:1"
	forEachAddressClient(t, func(e *addressEnv, c *holdfast.Client) {
		e.nextToken(c, "k")
		e.putLock("k", owner, time.Hour)
		e.failOver()
		e.Do("DEL", e.key("k"))
		e.unlock(e.tryLock(c, "k"))

		e.failOver()
		e.putLock("k", owner, time.Hour)
		e.holder(c, "k")

		e.failOver()
		e.standby.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
		findings, err := c.Diagnose(e.Context())
		if i := slices.IndexFunc(findings, func(f holdfast.Finding) bool { return strings.Contains(f.Found, "allkeys-lru") }); err != nil || i >= 0 {
			e.Errorf("Diagnose = %+v, %v; want it to examine the new master", findings, err)
		}
	})
}

// A client that only waits moves its subscription to the new master.
func TestWaiterFollowsFailover(t *testing.T) {
	forEachAddressClient(t, func(e *addressEnv, c *holdfast.Client) {
		l := e.lock(e.openAt(e.address.Addr()), "k", longTTL)
		next := async(func() error { return c.Do(waitContext(e), "k", noop) })
		e.waitSubscribed(e.channel("k"))
		e.failOver()
		e.waitSubscribed(e.channel("k"))
		e.unlock(l)
		e.noError(nil, <-next)
	})
}

// Until the address moves, new connections reach the old master too.
func TestAddressMovesLate(t *testing.T) {
	forEachAddressClient(t, func(e *addressEnv, c *holdfast.Client) {
		e.nextToken(c, "k")
		e.promote()
		e.replicate()
		for range 3 {
			if _, err := c.Mutex("k", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrRefused) {
				e.Fatalf("TryLock on the replica: %v, want ErrRefused", err)
			}
		}
		e.address.Redirect(e.Addr())
		e.unlock(e.tryLock(c, "k"))
	})
}

// The old master stops replying and closes no connection. Neither an idle client nor a
// waiter may wait for it until a request times out.
func TestOldMasterIsSilent(t *testing.T) {
	t.Parallel()
	e := newAddressEnv(t, redisstore.HashLayout)
	idle, store := openStore(t, e.url(e.address.Addr()), *longTimeout)
	e.putLock("held", "0b1d7a52-6f0e-4c58-9a44-5d3c2e1f0a9b:1", time.Hour)
	waiter := e.newClient(redis.Options{}, false)
	async(func() error { return waiter.Do(t.Context(), "held", noop) })
	e.waitSubscribed(e.channel("held"))
	e.promote()
	e.address.Redirect(e.Addr())
	e.standby.Freeze()
	defer e.standby.Thaw()
	testhook.AgeLastReply(store, 3*time.Second)
	e.unlock(e.tryLock(idle, "k"))
	e.waitSubscribed(e.channel("held"))
}

// A returningHook calls release before each pipeline.
type returningHook struct{ release func() }

func (returningHook) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (returningHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (h returningHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		h.release()
		return next(ctx, cmds)
	}
}

// A connection that is in use escapes the purge, and still leads to the old master.
func TestDoctorPassesConnectionThatEscapedThePurge(t *testing.T) {
	t.Parallel()
	e := newAddressEnv(t, redisstore.HashLayout)
	rdb := redis.NewClient(&redis.Options{Addr: e.address.Addr(), PipelinePoolSize: -1, ReadTimeout: waitTimeout})
	store := storeFactory(t, rdb, &redisstore.Options{Client: *longTimeout})()
	e.noError(nil, store.Ping(t.Context()))
	inUse := rdb.Conn()
	e.noError(inUse.Ping(t.Context()).Result())
	e.failOver()
	e.standby.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	rdb.AddHook(returningHook{sync.OnceFunc(func() { _ = inUse.Close() })})
	checkFinding(t, worstFindingsOf(t, store), "eviction", driver.Fine, "noeviction")
}
