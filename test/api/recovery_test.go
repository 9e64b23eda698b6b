package api

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"pgregory.net/rapid"
)

// By docs/guides/ttl.md, such a lease survives such replies, although they outlast the timeout.
const crowdTTL, slowReply = 30 * time.Second, 5 * time.Second

// A crowdStep starts workers in a client or disturbs them, and then lets time pass.
type crowdStep struct {
	Op         string
	Client, N  int
	Work, Then time.Duration
}

var crowdSteps = rapid.Custom(func(t *rapid.T) crowdStep {
	durations := rapid.SampledFrom([]time.Duration{time.Millisecond, crowdTTL, 0, time.Second})
	return crowdStep{
		Op: rapid.SampledFrom([]string{
			"mutex", "fair", "give up", "slow renewals", "erase", "mutex", "write", "read",
			"heal", "partition", "black hole", "freeze", "lose replies", "late replies",
		}).Draw(t, "op"),
		Client: rapid.IntRange(0, 2).Draw(t, "client"), N: rapid.IntRange(1, 4).Draw(t, "n"),
		Work: durations.Draw(t, "work"), Then: durations.Draw(t, "then"),
	}
})

// Workers of three clients take turns at one lock. Whatever fails, they exclude each other with
// rising tokens, and stay out when told to. Once the faults stop, each is served, and nothing is left.
func TestWaitersRecoverFromAnyFaults(t *testing.T) {
	checkSteps(t, rapid.SliceOfN(crowdSteps, 4, 20), func(e *env, steps []crowdStep) error {
		m := &crowd{env: e, inside: map[*holdfast.Lease]turn{}, erased: map[string]bool{}}
		for i := range m.clients {
			c := &crowdClient{recheck: time.Duration(i%2) * time.Second}
			c.client = e.openOn(erasableStore{drivertest.NewFaulty(e.srv.Store()), m, c}, nil)
			e.warmUp(c.client)
			m.clients[i] = c
		}
		for _, s := range steps {
			m.apply(s)
			e.sleepTo(time.Now(), s.Then)
			m.check(m.strayTickets)
		}
		return m.finish()
	})
}

type crowd struct {
	*env
	clients [3]*crowdClient
	workers sync.WaitGroup
	cancels []context.CancelFunc
	budget  atomic.Int64 // the time that the remaining turns may take

	mu                  sync.Mutex // guards the fields below, and those of the clients
	inside              map[*holdfast.Lease]turn
	erased              map[string]bool // by owner
	highest, lastWriter int64           // tokens
	violations          []error
}

type turn struct {
	owner string
	reads bool
}

type crowdClient struct {
	*client
	workers           atomic.Int32
	disturbed         bool // a fault may have cost it a lease or a reply
	recheck           time.Duration
	losses            int64
	outFrom, outUntil time.Time
}

// An erasableStore tells the waiters for an erased hold to stay out.
type erasableStore struct {
	*drivertest.Faulty
	crowd  *crowd
	client *crowdClient
}

func (s erasableStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	s.crowd.mu.Lock()
	defer s.crowd.mu.Unlock()
	c, now := s.client, time.Now()
	switch {
	case r.After != nil && r.After.Erased && now.Before(c.outUntil):
	case r.After != nil && !r.After.Erased && s.crowd.erased[r.After.Owner]:
		c.losses++
		c.outFrom, c.outUntil = now, now.Add(crowdTTL-3*c.recheck) // A recheck ends it early.
	default:
		return s.Faulty.Try(ctx, r)
	}
	return driver.Grant{}, &driver.Busy{Erased: true, Left: crowdTTL, Recheck: c.recheck, Token: c.losses}
}

func (m *crowd) apply(s crowdStep) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch c := m.clients[s.Client]; s.Op {
	case "mutex", "fair", "write", "read":
		for range s.N {
			ctx, cancel := context.WithCancel(m.Context())
			m.cancels = append(m.cancels, cancel)
			m.workers.Go(func() { m.work(ctx, c, s) })
		}
	case "give up":
		for _, cancel := range m.cancels[max(0, len(m.cancels)-s.N):] {
			cancel()
		}
	case "erase":
		for _, h := range m.holdings() {
			m.erased[h.Owner] = true
			m.drop(h)
		}
	case "heal":
		c.heal()
	case "slow renewals":
		c.disturbed = c.disturbed || m.interfaces.PatientRenewals == 0
		c.delayRenewals(slowReply)
	default:
		c.disturb(s)
	}
}

func (c *crowdClient) disturb(s crowdStep) {
	c.disturbed = true
	switch s.Op {
	case "partition":
		c.net.Partition(driver.ErrUnknown)
	case "black hole":
		c.net.Partition(nil)
	case "freeze":
		c.net.Freeze()
	default:
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			switch {
			case call.N%s.N != 0:
				return drivertest.Fault{}
			case s.Op == "late replies":
				return drivertest.Fault{After: slowReply}
			}
			return lostReply(s.Work)
		})
	}
}

// work takes several turns, because only the calls that come too late for a block cause a refill.
func (m *crowd) work(ctx context.Context, c *crowdClient, s crowdStep) {
	const turns = 3
	c.workers.Add(1)
	defer c.workers.Add(-1)
	rw := c.RWMutex("k", &holdfast.RWMutexOptions{TTL: crowdTTL, Patience: -1})
	lock := c.Mutex("k", &holdfast.MutexOptions{TTL: crowdTTL, Patience: -1, Fair: s.Op == "fair"}).Lock
	switch s.Op {
	case "write":
		lock = rw.Lock
	case "read":
		lock = rw.RLock
	}
	cost := int64(s.Work + 100*time.Millisecond) // Clients pause to give each other a turn.
	m.budget.Add(turns * cost)
	for range turns {
		if l, err := lock(ctx); err == nil {
			m.check(func() error { return m.enter(c, l, turn{handleOf(l).Record().Owner, s.Op == "read"}) })
			time.Sleep(s.Work)
			m.leave(c, l)
		} else if ctx.Err() == nil {
			m.check(func() error { return err })
		}
		m.budget.Add(-cost)
	}
}

// check calls f under the mutex, and records its error.
func (m *crowd) check(f func() error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.violations = append(m.violations, f())
}

func (m *crowd) enter(c *crowdClient, l *holdfast.Lease, own turn) error {
	const handoffWindow = 10 * time.Millisecond // An earlier grant is still passed on.
	if left := time.Until(c.outUntil); !c.disturbed && left > 0 && time.Since(c.outFrom) > handoffWindow {
		return fmt.Errorf("a client entered although it had to stay out for another %v", left)
	}
	if m.erased[own.owner] {
		return nil
	}
	token := l.Token()
	for other, t := range m.inside {
		if !m.erased[t.owner] && !(own.reads && t.reads) && other.Check() == nil {
			return fmt.Errorf("the leases with the tokens %d and %d are both valid", other.Token(), token)
		}
	}
	if token <= m.lastWriter || !own.reads && token <= m.highest {
		return fmt.Errorf("token %d after %d, and after a writer's %d", token, m.highest, m.lastWriter)
	}
	m.inside[l], m.highest = own, max(m.highest, token)
	if !own.reads {
		m.lastWriter = token
	}
	for _, h := range m.holdings() {
		if h.Owner == own.owner && h.Token >= token {
			return nil
		}
	}
	return fmt.Errorf("the store has not reserved token %d: %+v", token, m.holdings())
}

func (m *crowd) leave(c *crowdClient, l *holdfast.Lease) {
	err := l.Unlock()
	m.check(func() error {
		delete(m.inside, l)
		if c.disturbed || len(m.erased) > 0 {
			return nil
		}
		return err
	})
}

// strayTickets finds the tickets of workers that have left, which would expire before the end.
func (m *crowd) strayTickets() error {
	tickets := map[string]int32{}
	for _, t := range m.tickets() {
		tickets[t.Client.ID]++
	}
	for _, c := range m.clients {
		if n := c.workers.Load(); !c.disturbed && tickets[c.ID()] > n {
			return fmt.Errorf("a client has %d tickets for %d workers", tickets[c.ID()], n)
		}
	}
	return nil
}

func (m *crowd) finish() error {
	// Without a fault, nothing may be left to expire.
	calm := time.Now()
	for _, c := range m.clients {
		c.heal()
		if c.disturbed || len(m.erased) > 0 {
			calm = time.Now().Add(3 * crowdTTL)
		}
	}
	limit := time.Until(calm) + time.Duration(m.budget.Load()) + time.Second
	late := time.AfterFunc(limit, func() {
		m.check(func() error { return fmt.Errorf("workers still wait %v after the last fault", limit) })
		for _, cancel := range m.cancels {
			cancel()
		}
	})
	m.workers.Wait()
	late.Stop()
	m.sleepTo(time.Now(), max(time.Until(calm), time.Second))
	for _, c := range m.clients {
		m.check(func() error { return m.leftovers(c.client) })
	}
	return errors.Join(m.violations...)
}
