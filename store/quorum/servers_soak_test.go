//go:build soak

package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// absences are the ways in which a server can be away.
var absences = map[string]func(*redistest.Server){
	"killed":  (*redistest.Server).Kill,
	"stopped": (*redistest.Server).Stop,
}

// TestServersAway: with two of five servers away, locks are taken, extended and
// freed without a wait for them. A request to one of them would time out only
// after the test has.
func TestServersAway(t *testing.T) {
	for name, leave := range absences {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, 5, time.Hour, redistest.Spec{})
			c, other := f.client(machine{}), f.client(machine{})
			terms := &holdfast.MutexOptions{TTL: 10 * time.Minute}
			f.unlock(f.lock(c, "first", terms))
			for _, s := range f.two() {
				leave(s)
			}
			f.works(c, other, 50, terms)
		})
	}
}

// two draws two of the servers.
func (f *fleet) two() []*redistest.Server {
	i := rand.Perm(len(f.servers))
	f.Logf("away are servers %d and %d of %d", i[0]+1, i[1]+1, len(i))
	return []*redistest.Server{f.servers[i[0]], f.servers[i[1]]}
}

// TestServersLost: without a majority nobody is granted anything and is told why,
// the holder learns at its own deadline, and all goes on by itself when the
// servers are back.
func TestServersLost(t *testing.T) {
	for name, leave := range absences {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			terms := &holdfast.MutexOptions{TTL: 9 * time.Second}
			f := newFleet(t, 5, terms.TTL, redistest.Spec{AOF: true})
			c := f.client(machine{})
			l := f.lock(c, "n", terms)
			for _, s := range f.servers[:3] {
				leave(s)
			}
			if _, err := c.Mutex("other", terms).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
				t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrNoQuorum)
			}
			<-l.Context().Done()
			if time.Now().Before(l.Deadline()) || !errors.Is(context.Cause(l.Context()), holdfast.ErrLost) {
				t.Errorf("the lease ended %v before its deadline, because of %v", time.Until(l.Deadline()), context.Cause(l.Context()))
			}
			_ = l.Unlock() // which says the same
			for _, s := range f.servers[:3] {
				if name == "killed" {
					s.Restart()
				} else {
					s.Cont()
				}
			}
			testutil.Eventually(f, "locks are granted again", func() bool {
				l, ok := f.tries(c, "n", terms)
				f.release(l)
				return ok
			})
		})
	}
}

// TestServersRollingRestart: a lock outlives the restart of all five servers, if
// the next one restarts when the last one votes again; with their data or without.
func TestServersRollingRestart(t *testing.T) {
	for _, forget := range []bool{false, true} {
		t.Run(fmt.Sprintf("forget=%v", forget), func(t *testing.T) {
			t.Parallel()
			const ttl = 7 * time.Second // also the length of the quarantine
			f := newFleet(t, 5, ttl, redistest.Spec{AOF: true})
			c, other := f.client(machine{}), f.client(machine{})
			terms := &holdfast.MutexOptions{TTL: ttl}
			l := f.everywhere(c, "n", terms)
			owner := f.owner(0, "n")
			for i, s := range f.servers {
				if forget {
					s.Wipe()
				}
				s.Restart()
				refused := func() {
					if stranger, ok := f.tries(other, "n", terms); ok {
						t.Fatalf("after the restart of %d servers another client got token %d; the holder: %v", i+1, stranger.Token(), l.Check())
					}
				}
				testutil.Eventually(f, "the node votes again", func() bool { refused(); return f.votes(i) })
				// Who asks all the time has the free node's vote nearly always.
				testutil.Eventually(f, "the node has the lock", func() bool { return f.owner(i, "n") == owner })
				refused()
			}
			f.must(l.Check())
			f.unlock(l)
			f.unlock(f.lock(other, "n", terms))
		})
	}
}

// links returns a link to each server.
func (f *fleet) links() (all []*redistest.Link) {
	for _, s := range f.servers {
		all = append(all, redistest.NewLink(f, s.Addr()))
	}
	return all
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

// release ends leases that may be lost, so that their clients need not wait for
// them.
func (f *fleet) release(ls ...*holdfast.Lease) {
	for _, l := range ls {
		_ = l.Unlock()
	}
}

// TestServersOfOneMaster: a master and its replica, both listed as if they were
// independent, are refused with the reason, until they are.
func TestServersOfOneMaster(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	host, port, err := net.SplitHostPort(f.servers[0].Addr())
	f.must(err)
	f.servers[2].Do("REPLICAOF", host, port)
	testutil.Eventually(f, "the replica has its master's data", func() bool {
		info, _ := f.servers[2].Do("INFO", "replication").(string)
		return strings.Contains(info, "master_link_status:up")
	})

	c := f.client(machine{})
	const why = "node 1 and node 3 copy each other's data"
	testutil.Eventually(f, "the servers are refused", func() bool { // a majority may have answered before the replica
		l, err := c.Mutex("n", nil).TryLock(t.Context())
		if err == nil {
			f.unlock(l)
			err = c.Ping(t.Context())
		}
		return errors.Is(err, holdfast.ErrRefused) && strings.Contains(err.Error(), why)
	})
	f.finds(c, "shared-fate", holdfast.Critical, why)
	f.finds(c, "vote", holdfast.Warning, "the server is a replica: give its master")

	f.servers[2].Do("REPLICAOF", "NO", "ONE")
	testutil.Eventually(f, "locks are granted again", func() bool {
		l, err := c.Mutex("n", nil).TryLock(t.Context())
		if err == nil {
			f.unlock(l)
		}
		return err == nil
	})
}

// votes reports whether server i is out of quarantine.
func (f *fleet) votes(i int) (voting bool) {
	f.Helper()
	f.withNode(i, func(_ driver.Proposer, x driver.Standing) { voting = x.Voting })
	return voting
}
