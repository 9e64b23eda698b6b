package quorum_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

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
	var all sync.WaitGroup
	for i := range f.servers {
		all.Go(func() { f.servers[i] = redistest.Start(t, spec) })
	}
	all.Wait()
	if t.Failed() {
		t.FailNow()
	}
	f.admit()
	return f
}

// admit lets all nodes vote, as an operator does at the first start.
func (f *fleet) admit() {
	f.Helper()
	founder := f.client(machine{trusting: true})
	f.until("all nodes vote", func() bool {
		err := founder.Ping(f.Context()) // which is content with most of them
		for i := range f.servers {
			if err != nil || !f.votes(i) {
				return false
			}
		}
		return true
	})
}

// machine is where a client runs, and how it is set up.
type machine struct {
	links    []*redistest.Link // to each server; nil for none in between
	clock    time.Duration     // by how much its wall clock is ahead
	timeout  time.Duration     // defaults to 2 s
	trusting bool              // does without the quarantine
}

func (f *fleet) client(m machine) *holdfast.Client {
	f.Helper()
	if m.timeout == 0 {
		m.timeout = 2 * time.Second
	}
	s := f.store(m)
	c, err := holdfast.New(s, &holdfast.Options{Timeout: m.timeout})
	f.must(err)
	f.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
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

// links returns a link to each server.
func (f *fleet) links() (all []*redistest.Link) {
	for _, s := range f.servers {
		all = append(all, redistest.NewLink(f, s.Addr()))
	}
	return all
}

// patience is far more than anything takes, and far less than one wait for a node
// that does not answer, in tests that set such a timeout.
const patience = 30 * time.Second

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) until(what string, ok func() bool) {
	f.Helper()
	for end := time.Now().Add(patience); !ok(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			f.Fatalf("after %v it is not so: %s", patience, what)
		}
	}
}

// lock takes a name within patience. On a busy machine a first request may find
// too few servers in time, which ends Lock at once.
func (f *fleet) lock(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), patience)
	defer cancel()
	for {
		l, err := c.Mutex(name, o).Lock(ctx)
		if ctx.Err() != nil || !errors.Is(err, holdfast.ErrUnavailable) {
			f.must(err)
			return l
		}
	}
}

// asks is TryLock, and again until enough nodes answered: on a busy machine they
// may be late.
func (f *fleet) asks(c *holdfast.Client, name string, o *holdfast.MutexOptions) (l *holdfast.Lease, err error) {
	f.Helper()
	f.until("the nodes say who has "+name, func() bool {
		l, err = c.Mutex(name, o).TryLock(f.Context())
		return !errors.Is(err, holdfast.ErrUnavailable)
	})
	return l, err
}

// tries asks once, and reports whether it got the name.
func (f *fleet) tries(c *holdfast.Client, name string, o *holdfast.MutexOptions) (*holdfast.Lease, bool) {
	f.Helper()
	l, err := c.Mutex(name, o).TryLock(f.Context())
	if err != nil && !errors.Is(err, holdfast.ErrHeld) && !errors.Is(err, holdfast.ErrUnavailable) {
		f.Fatal(err)
	}
	return l, err == nil
}

// extend extends a lease, and again until enough nodes answered.
func (f *fleet) extend(l *holdfast.Lease, d time.Duration) (err error) {
	f.Helper()
	f.until("the nodes answer to an extension", func() bool {
		err = l.Extend(f.Context(), d)
		return !errors.Is(err, holdfast.ErrUnavailable)
	})
	return err
}

// unlock frees a name. Where too few nodes confirmed it in time it asks again, and
// may hear that nobody knows whose release it was.
func (f *fleet) unlock(l *holdfast.Lease) {
	f.Helper()
	again := false
	f.until("the nodes confirm a release", func() bool {
		err := l.Unlock()
		if errors.Is(err, holdfast.ErrUnavailable) {
			again = true
			return false
		}
		if !again || !errors.Is(err, holdfast.ErrUnknown) {
			f.must(err)
		}
		return true
	})
}

// release ends leases that may be lost, so that their clients need not wait for
// them.
func (f *fleet) release(ls ...*holdfast.Lease) {
	for _, l := range ls {
		_ = l.Unlock()
	}
}

// votes reports whether a node says that it votes. On a busy machine it may say
// nothing in time.
func (f *fleet) votes(i int) bool {
	f.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: f.servers[i].Addr()})
	defer rdb.Close()
	s, err := redisstore.NewStore(rdb, &f.options)
	f.must(err)
	defer s.Close(f.Context())
	x, err := s.Standing(f.Context())
	return err == nil && x.Voting
}
