package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func TestMain(m *testing.M) {
	logging.Disable() // go-redis logs every failed dial to a killed server
	m.Run()
}

// redisQuorum is a set of real Redis servers.
type redisQuorum struct {
	*testing.T
	servers []*redistest.Server
	options redisstore.Options
	maxTTL  time.Duration
	user    string // whose password is "pw"; "" for the default user
}

// newRedisQuorum starts n servers, all of which vote.
func newRedisQuorum(t *testing.T, n int, maxTTL time.Duration, spec redistest.Spec) *redisQuorum {
	q := &redisQuorum{T: t, servers: make([]*redistest.Server, n), maxTTL: maxTTL}
	for i := range q.servers {
		q.servers[i] = redistest.Start(t, spec)
	}
	if !testutil.Soak { // The soak measures how long a frozen node delays the others.
		q.options.Client.Timeout = testutil.Timeout
	}
	q.admit()
	return q
}

// admit ends the first quarantine of all servers. They get the same token floor, so
// that a token that a majority accepts is accepted by all.
func (q *redisQuorum) admit() {
	q.Helper()
	for i := range q.servers {
		q.withNode(i, func(s driver.Proposer, x driver.Standing) { q.must(s.Admit(q.Context(), x.Run, 1)) })
	}
}

// clientConfig configures a test client.
type clientConfig struct {
	links        []*redistest.Link // a proxy for each server; nil connects directly
	clock        time.Duration     // offset of the client's wall clock
	timeout      time.Duration     // defaults to an hour
	noQuarantine bool
}

func (q *redisQuorum) client(cfg clientConfig) *holdfast.Client {
	q.Helper()
	if cfg.timeout == 0 {
		cfg.timeout = time.Hour
	}
	s := q.store(cfg)
	c, err := holdfast.New(s, &holdfast.Options{Timeout: cfg.timeout})
	q.must(err)
	q.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
		defer cancel()
		if err := c.Close(ctx); err != nil {
			q.Errorf("Close: %v", err)
		}
	})
	return c
}

// store returns a quorum store for the servers.
func (q *redisQuorum) store(cfg clientConfig) *quorum.Store {
	q.Helper()
	var stores []driver.Store
	for i, server := range q.servers {
		addr := server.Addr()
		if cfg.links != nil {
			addr = cfg.links[i].Addr()
		}
		o := &redis.Options{Addr: addr, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true, DisableIdentity: true, ReadTimeout: time.Hour}
		if q.user != "" {
			o.Username, o.Password = q.user, "pw"
		}
		rdb := redis.NewClient(o)
		q.Cleanup(func() { _ = rdb.Close() })
		s, err := redisstore.NewStore(rdb, &q.options)
		q.must(err)
		stores = append(stores, s)
	}
	s, err := quorum.NewStore(stores, &quorum.Options{MaxTTL: q.maxTTL, NoQuarantine: cfg.noQuarantine, Client: q.options.Client})
	q.must(err)
	quorum.SetClock(s, cfg.clock)
	return s
}

func (q *redisQuorum) must(err error) {
	q.Helper()
	if err != nil {
		q.Fatal(err)
	}
}

// lock waits for a lock.
func (q *redisQuorum) lock(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	q.Helper()
	ctx, cancel := context.WithTimeout(q.Context(), testutil.Timeout)
	defer cancel()
	l, err := c.Mutex(name, o).Lock(ctx)
	q.must(err)
	return l
}

func (q *redisQuorum) unlock(l *holdfast.Lease) {
	q.Helper()
	q.must(storetest.Unlock(l))
}

// withNode calls use with a store for server i and that server's standing.
func (q *redisQuorum) withNode(i int, use func(driver.Proposer, driver.Standing)) {
	q.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: q.servers[i].Addr(), ReadTimeout: testutil.Timeout})
	defer rdb.Close()
	s, err := redisstore.NewStore(rdb, &q.options)
	q.must(err)
	defer s.Close(q.Context())
	x, err := s.Standing(q.Context())
	q.must(err)
	use(s, x)
}

// alternate acquires, extends and releases a lock from two clients in turn, and checks
// that each excludes the other.
func (q *redisQuorum) alternate(c, other *holdfast.Client, times int, opts *holdfast.MutexOptions) {
	q.Helper()
	ctx, cancel := context.WithTimeout(q.Context(), testutil.Timeout)
	defer cancel()
	for i := range times {
		l, err := c.Mutex("n", opts).Lock(ctx)
		if err != nil {
			q.Fatalf("lock %d: %v", i, err)
		}
		if _, err := other.Mutex("n", opts).TryLock(ctx); !errors.Is(err, holdfast.ErrHeld) {
			q.Fatalf("TryLock = %v, want ErrHeld", err)
		}
		q.must(l.Extend(ctx, 20*time.Minute))
		q.unlock(l)
		c, other = other, c
	}
	q.must(ctx.Err())
}

// owner returns the owner ID of a lock on server i, or "".
func (q *redisQuorum) owner(i int, name string) string {
	if keys := q.servers[i].Do("HKEYS", name).([]any); len(keys) > 0 {
		return fmt.Sprint(keys[0])
	}
	return ""
}

// lockOnAll acquires a lock and waits until every server has it. Lock itself waits
// only for a majority.
func (q *redisQuorum) lockOnAll(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	q.Helper()
	l := q.lock(c, name, o)
	testutil.Eventually(q, "every server has the lock", func() bool {
		owner := q.owner(0, name)
		return owner != "" && q.ownedOnAll(name, owner)
	})
	return l
}

// ownedOnAll reports whether a lock has this owner on every server.
func (q *redisQuorum) ownedOnAll(name, owner string) bool {
	q.Helper()
	for i := range q.servers {
		if q.owner(i, name) != owner {
			return false
		}
	}
	return true
}

// waitReleased waits until no server has the lock.
func (q *redisQuorum) waitReleased(name string) {
	q.Helper()
	testutil.Eventually(q, "no server has the lock", func() bool { return q.ownedOnAll(name, "") })
}
