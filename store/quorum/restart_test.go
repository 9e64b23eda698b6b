package quorum_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// restarts are the ways in which a node can restart.
var restarts = map[string]func(s *memstore.Server){
	"with its data":    (*memstore.Server).Restart,
	"without its data": (*memstore.Server).Forget,
}

// A lock survives a restart of every node, if each restart waits for the previous
// quarantine to end.
func TestRollingRestart(t *testing.T) {
	for name, restart := range restarts {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 5)
				a, _ := q.client(nil)
				b, _ := q.client(nil)
				l := q.lock(a, "n", nil)
				for i, s := range q.servers {
					restart(s)
					for range 7 {
						time.Sleep(time.Minute)
						q.wantHeld(b, "n")
					}
					if standing, err := q.node(i).Standing(t.Context()); err != nil || !standing.Voting {
						t.Errorf("node %d, 7 minutes after its restart: Standing = %+v, %v; want Voting", i+1, standing, err)
					}
				}
				token := l.Token()
				q.unlock(l)
				next := q.lock(b, "n", nil)
				if next.Token() <= token {
					t.Errorf("token %d came after %d", next.Token(), token)
				}
				q.unlock(next)
			})
		})
	}
}

// The quarantine is shorter than the default TTL, which the observer has but does not use.
func TestLeaderIsFoundThroughQuickRollingRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, options := newMemQuorum(t, 3), &quorum.Options{MaxTTL: 3 * time.Second}
		leader, _ := q.client(options)
		observer, _ := q.client(options)
		l, err := leader.Election("n", &holdfast.ElectionOptions{TTL: 3 * time.Second}).Campaign(t.Context(), "a")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Unlock()
		e := observer.Election("n", nil)
		for i, s := range q.servers {
			s.Forget()
			time.Sleep(8 * time.Second)
			if got, err := e.Leader(t.Context()); got.Value != "a" {
				t.Fatalf("after %d restarts, Leader = %+v, %v; the lease: %v", i+1, got, err, l.Check())
			}
		}
		for got, err := range e.Observe(t.Context()) {
			if got.Value != "a" {
				t.Errorf("Observe yielded %+v, %v", got, err)
			}
			break
		}
	})
}

// A node's quarantine starts soon after its restart, even while clients are waiting
// for another node's quarantine to end.
func TestRestartDuringQuarantine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 5)
		c, _ := q.client(nil)
		for _, s := range q.servers[:2] {
			s.Restart()
			q.unlock(q.lock(c, "n", nil))
			time.Sleep(time.Minute)
		}
		time.Sleep(6 * time.Minute)
		if standing, err := q.node(1).Standing(t.Context()); err != nil || !standing.Voting {
			t.Errorf("node 2, 7 minutes after its restart: Standing = %+v, %v; want Voting", standing, err)
		}
	})
}

// If a majority loses its data, the quarantine keeps other clients out until the first
// lease has ended. With NoQuarantine, the leases overlap.
func TestMajorityLosesData(t *testing.T) {
	for _, noQuarantine := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			o := &quorum.Options{NoQuarantine: noQuarantine}
			a, _ := q.client(o)
			b, _ := q.client(o)
			l := q.lock(a, "n", &holdfast.MutexOptions{TTL: 5 * time.Minute, NoRenew: true})
			q.wantHeld(b, "n")
			q.servers[0].Forget()
			q.servers[1].Forget()
			start := time.Now()
			next, err := b.Mutex("n", &holdfast.MutexOptions{Patience: -1}).Lock(t.Context())
			if err != nil {
				t.Fatalf("Lock: %v", err)
			}
			if early := l.Check() == nil; early != noQuarantine {
				t.Errorf("NoQuarantine=%v: second grant came %v after the data loss; overlap = %v", noQuarantine, time.Since(start), early)
			}
			if !noQuarantine && time.Since(start) > 8*time.Minute {
				t.Errorf("quarantine lasted %v, want at most 8m", time.Since(start))
			}
			if next.Token() <= l.Token() {
				t.Errorf("token %d came after %d", next.Token(), l.Token())
			}
			q.unlock(next)
			_ = l.Unlock()
		})
	}
}

// New nodes look the same as nodes that lost all data. They vote after MaxTTL, or once
// a client connects with NoQuarantine.
func TestFirstStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		for _, s := range q.servers {
			s.Forget()
		}
		c, _ := q.client(nil)
		err := c.Ping(t.Context())
		if !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), "in quarantine") {
			t.Errorf("Ping of new nodes: %v", err)
		}
		start := time.Now()
		for c.Ping(t.Context()) != nil {
			time.Sleep(time.Second)
		}
		if d := time.Since(start); d < 5*time.Minute || d > 6*time.Minute {
			t.Errorf("new nodes voted after %v", d)
		}
		q.unlock(q.lock(c, "n", nil))

		for _, s := range q.servers {
			s.Forget()
		}
		bootstrap, _ := q.client(&quorum.Options{NoQuarantine: true})
		if err := bootstrap.Ping(t.Context()); err != nil {
			t.Errorf("Ping without quarantine: %v", err)
		}
		other, _ := q.client(nil)
		q.unlock(q.lock(other, "n", nil))
	})
}

// The first lock request starts the quarantine of new nodes, even if one is unreachable.
func TestFirstStartWithUnreachableNode(t *testing.T) {
	for range 10 {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			for _, s := range q.servers {
				s.Forget()
			}
			c, links := q.client(nil)
			links[0].Partition(nil)
			if _, err := c.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), "new deployment") {
				t.Errorf("TryLock: %v", err)
			}
			if standing, err := q.node(1).Standing(t.Context()); err != nil || standing.Due.IsZero() {
				t.Errorf("node 2: Standing = %+v, %v; want Due to be set", standing, err)
			}
		})
	}
}

// A client reads the other nodes' clocks. Before its slow query reaches the last node,
// that node votes and loses its data. The quarantine must still outlast that vote.
func TestRestartDuringStatusQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		o := &quorum.Options{MaxTTL: 5 * time.Second}
		a, _ := q.client(o)
		other, _ := q.client(o)
		slow, links := q.client(o)
		for range 2 { // the second query waits for all nodes
			links[0].Next(drivertest.Standing, drivertest.Fault{Before: 2 * time.Second})
		}
		if err := slow.Ping(t.Context()); err != nil {
			t.Fatalf("Ping: %v", err)
		}
		time.Sleep(1900 * time.Millisecond)
		l := q.lock(a, "n", &holdfast.MutexOptions{TTL: 5 * time.Second, NoRenew: true})
		synctest.Wait() // for the third vote
		q.servers[0].Forget()
		time.Sleep(time.Second) // let the query arrive
		for {
			standing, err := q.node(0).Standing(t.Context())
			if err != nil {
				t.Fatalf("Standing: %v", err)
			}
			if standing.Voting {
				break
			}
			time.Sleep(50 * time.Millisecond)
			if err := other.Ping(t.Context()); err != nil { // Ping advances the admission
				t.Fatalf("Ping: %v", err)
			}
		}
		if err := l.Check(); err == nil {
			t.Errorf("quarantine ended %v before a lease that the node voted for", time.Until(l.Deadline()))
		}
	})
}
