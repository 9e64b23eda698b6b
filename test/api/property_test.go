package api

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/faulty"
	"pgregory.net/rapid"
)

// step is one action in a random scenario with two clients and one lock.
type step struct {
	Op     string
	Client int
	For    time.Duration
}

func (s step) String() string { return fmt.Sprintf("%s %d %v", s.Op, s.Client, s.For) }

var steps = rapid.Custom(func(t *rapid.T) step {
	return step{
		Op: rapid.SampledFrom([]string{
			"lock", "lock", "unlock", "unlock", "extend", "sleep", "sleep", "sleep",
			"lose", "revoke", "partition", "heal", "heal", "lose reply", "delay", "slow renewals",
		}).Draw(t, "op"),
		Client: rapid.IntRange(0, 1).Draw(t, "client"),
		For:    time.Duration(rapid.IntRange(0, 40).Draw(t, "for")) * 250 * time.Millisecond,
	}
})

// For any sequence of steps, at most one lease is valid, its hold outlasts its
// deadline by the margin, tokens increase, and no state remains at the end.
func TestAnyOrder(t *testing.T) {
	checkSteps(t, rapid.SliceOfN(steps, 1, 60), runSteps)
}

// checkSteps runs drawn steps in virtual time, on stores with drawn interfaces. It tries 200
// sequences unless -rapid.checks is given.
func checkSteps[S any](t *testing.T, steps *rapid.Generator[[]S], run func(*env, []S) error) {
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "rapid.checks" })
	if !given {
		if err := flag.Set("rapid.checks", "200"); err != nil {
			t.Fatal(err)
		}
	}
	rapid.Check(t, func(rt *rapid.T) {
		interfaces := faulty.Interfaces{
			PatientRenewals: rapid.IntRange(0, 2).Draw(rt, "patient renewals"),
			Watcher:         rapid.Bool().Draw(rt, "watcher"),
			Refiller:        rapid.Bool().Draw(rt, "refiller"),
		}
		all := steps.Draw(rt, "steps")
		var violation error
		inBubble(t, func(e *env) {
			e.interfaces = interfaces
			violation = run(e, all)
		})
		if violation != nil {
			rt.Fatal(violation)
		}
	})
}

// model tracks the state needed to check the invariants.
type model struct {
	*env
	start      time.Time
	clients    [2]*client
	duplicates [2]bool // the client's requests may have late duplicates
	leases     []*trackedLease
	token      int64          // token of the latest grant
	lost       map[int64]bool // tokens of holds that the store dropped
}

// trackedLease is a lease that was granted during the scenario.
type trackedLease struct {
	*holdfast.Lease
	client       int
	unlockCalled bool // Unlock has been called
	unlocked     bool
}

// runSteps applies the steps and returns the first violation.
func runSteps(e *env, all []step) error {
	m := &model{
		env: e, start: time.Now(), lost: map[int64]bool{},
		clients: [2]*client{e.open(nil), e.open(nil)},
	}
	for i, s := range all {
		if err := m.apply(s); err != nil {
			return fmt.Errorf("step %d, %v, at %v: %w", i, s, time.Since(m.start), err)
		}
		if err := m.checkInvariants(); err != nil {
			return fmt.Errorf("after step %d, %v, at %v: %w", i, s, time.Since(m.start), err)
		}
	}
	if err := m.finish(); err != nil {
		return fmt.Errorf("at the end, at %v: %w", time.Since(m.start), err)
	}
	return nil
}

func (m *model) apply(s step) error {
	c := m.clients[s.Client]
	switch s.Op {
	case "lock":
		return m.lock(s.Client)
	case "unlock":
		return m.unlock(s.Client)
	case "extend":
		if l := m.latest(s.Client); l != nil {
			start := time.Now()
			err := l.Extend(context.Background(), s.For+1)
			if got := l.Deadline().Sub(start); err == nil && got <= s.For {
				return fmt.Errorf("extended by %v to %v", s.For, got)
			}
		}
	case "sleep":
		time.Sleep(s.For)
	case "lose":
		for _, h := range m.holdings() {
			m.drop(h)
			m.lost[h.Token] = true // the grant may still be in flight
		}
	case "revoke":
		if h := m.holding(); h != nil {
			return m.srv.Store().Break(context.Background(), "k", h.Owner, h.Token, false)
		}
	case "partition":
		c.net.Partition(driver.ErrUnknown)
	case "heal":
		c.heal()
	case "lose reply":
		m.duplicates[s.Client] = true
		c.net.Next(drivertest.Try, lostReply(s.For))
		c.net.Next(drivertest.Renew, lostReply(s.For))
		c.net.Next(drivertest.Release, lostReply(s.For))
	case "slow renewals":
		c.delayRenewals(s.For)
	case "delay":
		c.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: s.For / 8, After: s.For / 8} })
	}
	return nil
}

func (m *model) lock(client int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 12*time.Second)
	defer cancel()
	l, err := m.clients[client].Mutex("k", ttlOptions).Lock(ctx)
	if err != nil {
		if !errors.Is(err, holdfast.ErrHeld) && !errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("lock: %w", err)
		}
		return nil
	}
	if l.Token() <= m.token && !m.lost[l.Token()] { // a hold may be dropped while its grant is in flight
		return fmt.Errorf("token %d after %d", l.Token(), m.token)
	}
	m.token = max(m.token, l.Token())
	m.leases = append(m.leases, &trackedLease{Lease: l, client: client})
	return nil
}

func (m *model) unlock(client int) error {
	l := m.latest(client)
	if l == nil {
		return nil
	}
	// Unlock may succeed on a dropped hold in two cases: a duplicate acquire
	// recreated the hold, or a retried Unlock finds that the lock has not been
	// granted since.
	maySucceed := m.duplicates[client] || l.unlockCalled
	held := l.Check()
	err := l.Unlock()
	l.unlockCalled = true
	l.unlocked = !errors.Is(err, holdfast.ErrUnavailable)
	switch {
	case err == nil && m.lost[l.Token()] && !maySucceed:
		return errors.New("unlock succeeded although the store had dropped the hold")
	case errors.Is(held, holdfast.ErrLost) && !errors.Is(err, holdfast.ErrLost):
		return fmt.Errorf("unlock after %w: %w", held, err)
	case errors.Is(err, holdfast.ErrLost) && held == nil && !m.lost[l.Token()]:
		return fmt.Errorf("unlock of a valid hold: %w", err)
	case err == nil:
		if h := m.holding(); h != nil && h.Token == l.Token() {
			return errors.New("held after a confirmed unlock")
		}
	}
	return nil
}

func (m *model) latest(client int) *trackedLease {
	for _, l := range slices.Backward(m.leases) {
		if l.client == client && !l.unlocked {
			return l
		}
	}
	return nil
}

// holdings returns the store's holds on "k".
func (e *env) holdings() []driver.Holding {
	hs, err := e.srv.Store().Inspect(context.Background(), "k")
	e.noErr(err)
	return hs
}

func (e *env) tickets() []driver.Ticket {
	tickets, err := e.srv.Store().Tickets(context.Background(), "k")
	e.noErr(err)
	return tickets
}

func (m *model) holding() *driver.Holding {
	if hs := m.holdings(); len(hs) > 0 {
		return &hs[0]
	}
	return nil
}

// drop deletes h without notifying its client.
func (e *env) drop(h driver.Holding) {
	_, err := e.srv.Store().Release(context.Background(), driver.Hold{Name: h.Name, Kind: h.Kind, Owner: h.Owner})
	e.noErr(err)
}

func (m *model) checkInvariants() error {
	synctest.Wait()
	h := m.holding()
	held := 0
	for _, l := range m.leases {
		if m.lost[l.Token()] || l.Check() != nil {
			continue
		}
		held++
		if h == nil || h.Token != l.Token() {
			return fmt.Errorf("lease with token %d is valid, but the store has %+v", l.Token(), h)
		}
		const margin = ttl - leaseDuration
		if left := time.Until(l.Deadline()); left+margin > h.Left {
			return fmt.Errorf("lease has %v left and its hold %v, want a margin of %v", left, h.Left, margin)
		}
	}
	if held > 1 {
		return fmt.Errorf("%d leases are valid at once", held)
	}
	return nil
}

// finish heals the network, releases all leases and checks that no state remains.
func (m *model) finish() error {
	for client, c := range m.clients {
		c.heal()
		for l := m.latest(client); l != nil; l = m.latest(client) {
			if err := l.Unlock(); errors.Is(err, holdfast.ErrUnavailable) {
				time.Sleep(ttl)
			} else {
				l.unlocked = true
			}
		}
	}
	synctest.Sleep(time.Minute)
	return errors.Join(m.leftovers(m.clients[0]), m.leftovers(m.clients[1]))
}

// leftovers describes what c and the store still have of "k", or returns nil.
func (e *env) leftovers(c *client) error {
	if holds, tickets := e.holdings(), e.tickets(); len(holds)+len(tickets) > 0 {
		return fmt.Errorf("the store has the holds %+v and the tickets %+v", holds, tickets)
	}
	if holdsOf(c.Client)+pendingReleases(c.Client) > 0 {
		return fmt.Errorf("a client has %d holds and %d background releases", holdsOf(c.Client), pendingReleases(c.Client))
	}
	return nil
}
