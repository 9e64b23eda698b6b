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
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func TestMain(m *testing.M) {
	logging.Disable() // go-redis logs every failed dial to a killed server
	m.Run()
}

// fleet is some Redis servers, and clients of a quorum of them.
type fleet struct {
	*testing.T
	servers []*redistest.Server
	options redisstore.Options
	maxTTL  time.Duration
}

// newFleet starts n servers, all of which vote.
func newFleet(t *testing.T, n int, maxTTL time.Duration, spec redistest.Spec) *fleet {
	f := &fleet{T: t, servers: make([]*redistest.Server, n), maxTTL: maxTTL}
	for i := range f.servers {
		f.servers[i] = redistest.Start(t, spec)
	}
	f.admit()
	return f
}

// admit ends the first quarantine of all servers. They get the same token floor, so
// that a token that a majority accepts is accepted by all.
func (f *fleet) admit() {
	f.Helper()
	for i := range f.servers {
		f.withNode(i, func(s driver.Proposer, x driver.Standing) { f.must(s.Admit(f.Context(), x.Run, 1)) })
	}
}

// machine is where a client runs, and how it is set up.
type machine struct {
	links    []*redistest.Link // to each server; nil for none in between
	clock    time.Duration     // by how much its wall clock is ahead
	timeout  time.Duration     // defaults to an hour
	trusting bool              // does without the quarantine
}

func (f *fleet) client(m machine) *holdfast.Client {
	f.Helper()
	if m.timeout == 0 {
		m.timeout = time.Hour
	}
	s := f.store(m)
	c, err := holdfast.New(s, &holdfast.Options{Timeout: m.timeout})
	f.must(err)
	f.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
		defer cancel()
		if err := c.Close(ctx); err != nil {
			f.Errorf("Close: %v", err)
		}
	})
	return c
}

// store returns what a client would use.
func (f *fleet) store(m machine) *quorum.Store {
	f.Helper()
	var stores []driver.Store
	for i, server := range f.servers {
		addr := server.Addr()
		if m.links != nil {
			addr = m.links[i].Addr()
		}
		rdb := redis.NewClient(&redis.Options{Addr: addr, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true, DisableIdentity: true, ReadTimeout: time.Hour})
		f.Cleanup(func() { _ = rdb.Close() })
		s, err := redisstore.NewStore(rdb, &f.options)
		f.must(err)
		stores = append(stores, s)
	}
	s, err := quorum.NewStore(stores, &quorum.Options{MaxTTL: f.maxTTL, NoQuarantine: m.trusting})
	f.must(err)
	quorum.SetClock(s, m.clock)
	return s
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// lock waits for a lock.
func (f *fleet) lock(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), testutil.Timeout)
	defer cancel()
	l, err := c.Mutex(name, o).Lock(ctx)
	f.must(err)
	return l
}

func (f *fleet) unlock(l *holdfast.Lease) {
	f.Helper()
	f.must(l.Unlock())
}

// withNode calls use with a store for server i and that server's standing.
func (f *fleet) withNode(i int, use func(driver.Proposer, driver.Standing)) {
	f.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: f.servers[i].Addr()})
	defer rdb.Close()
	s, err := redisstore.NewStore(rdb, &f.options)
	f.must(err)
	defer s.Close(f.Context())
	x, err := s.Standing(f.Context())
	f.must(err)
	use(s, x)
}

// works takes a name many times, from two clients in turn.
func (f *fleet) works(c, other *holdfast.Client, times int, terms *holdfast.MutexOptions) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), testutil.Timeout)
	defer cancel()
	for i := range times {
		l, err := c.Mutex("n", terms).Lock(ctx)
		if err != nil {
			f.Fatalf("lock %d: %v", i, err)
		}
		if _, err := other.Mutex("n", terms).TryLock(ctx); !errors.Is(err, holdfast.ErrHeld) {
			f.Fatalf("TryLock of a held name: %v", err)
		}
		f.must(l.Extend(ctx, 20*time.Minute))
		f.unlock(l)
		c, other = other, c
	}
	f.must(ctx.Err())
}

// owner returns who has a name on a server, or "".
func (f *fleet) owner(i int, name string) string {
	if keys := f.servers[i].Do("HKEYS", name).([]any); len(keys) > 0 {
		return fmt.Sprint(keys[0])
	}
	return ""
}

// everywhere takes a lock and waits until every server has it. Lock itself returns
// as soon as a majority has.
func (f *fleet) everywhere(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	f.Helper()
	l := f.lock(c, name, o)
	testutil.Eventually(f, "every server has the lock", func() bool {
		owner := f.owner(0, name)
		return owner != "" && f.all(name, owner)
	})
	return l
}

// all reports whether a name has this owner on each server.
func (f *fleet) all(name, owner string) bool {
	f.Helper()
	for i := range f.servers {
		if f.owner(i, name) != owner {
			return false
		}
	}
	return true
}

// nowhere waits until each server has heard of a release.
func (f *fleet) nowhere(name string) {
	f.Helper()
	testutil.Eventually(f, "no server has the lock", func() bool { return f.all(name, "") })
}
