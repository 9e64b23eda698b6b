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

// redisOutages are the ways in which a server can be unavailable.
var redisOutages = map[string]func(*redistest.Server){
	"killed":  (*redistest.Server).Kill,
	"stopped": (*redistest.Server).Freeze,
}

// With two of five servers down, locks are acquired, extended and released without
// waiting for them. The request timeout exceeds the test's, so any such wait fails the
// test.
func TestRedisMinorityDown(t *testing.T) {
	for name, takeDown := range redisOutages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newRedisQuorum(t, 5, time.Hour, redistest.Spec{})
			c, other := q.client(clientConfig{}), q.client(clientConfig{})
			opts := &holdfast.MutexOptions{TTL: 10 * time.Minute}
			q.unlock(q.lock(c, "first", opts))
			for _, s := range q.pickTwo() {
				takeDown(s)
			}
			q.alternate(c, other, 50, opts)
		})
	}
}

// pickTwo returns two random servers.
func (q *redisQuorum) pickTwo() []*redistest.Server {
	i := rand.Perm(len(q.servers))
	q.Logf("taking down servers %d and %d of %d", i[0]+1, i[1]+1, len(i))
	return []*redistest.Server{q.servers[i[0]], q.servers[i[1]]}
}

// With a majority down, TryLock returns ErrNoQuorum and a lease ends at its deadline.
// The client recovers when the servers return.
func TestRedisMajorityDown(t *testing.T) {
	for name, takeDown := range redisOutages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			opts := &holdfast.MutexOptions{TTL: 9 * time.Second}
			q := newRedisQuorum(t, 5, opts.TTL, redistest.Spec{AOF: true})
			c := q.client(clientConfig{})
			l := q.lock(c, "n", opts)
			for _, s := range q.servers[:3] {
				takeDown(s)
			}
			if _, err := c.Mutex("other", opts).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
				t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrNoQuorum)
			}
			<-l.Context().Done()
			if time.Now().Before(l.Deadline()) || !errors.Is(context.Cause(l.Context()), holdfast.ErrLost) {
				t.Errorf("the lease ended %v before its deadline, because of %v", time.Until(l.Deadline()), context.Cause(l.Context()))
			}
			_ = l.Unlock() // fails, since the lease is lost
			for _, s := range q.servers[:3] {
				if name == "killed" {
					s.Restart()
				} else {
					s.Thaw()
				}
			}
			testutil.Eventually(q, "locks are granted again", func() bool {
				l, ok := q.tryLock(c, "n", opts)
				q.release(l)
				return ok
			})
		})
	}
}

// A lock survives a restart of all five servers, with or without their data, if each
// restart waits for the previous quarantine to end.
func TestRedisRollingRestart(t *testing.T) {
	for _, wipe := range []bool{false, true} {
		t.Run(fmt.Sprintf("wipe=%v", wipe), func(t *testing.T) {
			t.Parallel()
			const ttl = 7 * time.Second // also the length of the quarantine
			q := newRedisQuorum(t, 5, ttl, redistest.Spec{AOF: true})
			c, other := q.client(clientConfig{}), q.client(clientConfig{})
			opts := &holdfast.MutexOptions{TTL: ttl}
			l := q.lockOnAll(c, "n", opts)
			owner := q.owner(0, "n")
			for i, s := range q.servers {
				if wipe {
					s.Wipe()
				}
				s.Restart()
				refused := func() {
					if second, ok := q.tryLock(other, "n", opts); ok {
						t.Fatalf("after the restart of %d servers another client got token %d; the holder: %v", i+1, second.Token(), l.Check())
					}
				}
				testutil.Eventually(q, "the node votes again", func() bool { refused(); return q.votes(i) })
				// Stop contending here. The other client's votes would keep blocking the repair.
				testutil.Eventually(q, "the node has the lock", func() bool { return q.owner(i, "n") == owner })
				refused()
				if h, err := other.Holder(t.Context(), "n"); h.Token != l.Token() {
					t.Errorf("after the restart of %d servers, Holder = %+v, %v; want token %d", i+1, h, err, l.Token())
				}
			}
			q.must(l.Check())
			q.unlock(l)
			q.unlock(q.lock(other, "n", opts))
		})
	}
}

// links returns a link to each server.
func (q *redisQuorum) links() (all []*redistest.Link) {
	for _, s := range q.servers {
		all = append(all, redistest.NewLink(q, s.Addr()))
	}
	return all
}

// tryLock calls TryLock and reports whether it acquired the lock.
func (q *redisQuorum) tryLock(c *holdfast.Client, name string, o *holdfast.MutexOptions) (*holdfast.Lease, bool) {
	q.Helper()
	l, err := c.Mutex(name, o).TryLock(q.Context())
	if err != nil && !errors.Is(err, holdfast.ErrHeld) && !errors.Is(err, holdfast.ErrUnavailable) {
		q.Fatal(err)
	}
	return l, err == nil
}

// release unlocks leases that may be lost, so that Close does not wait for them.
func (q *redisQuorum) release(ls ...*holdfast.Lease) {
	for _, l := range ls {
		_ = l.Unlock()
	}
}

// A quorum that includes a master and its replica is refused with the reason, until
// replication is turned off.
func TestRedisReplicaRefused(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	host, port, err := net.SplitHostPort(q.servers[0].Addr())
	q.must(err)
	q.servers[2].Do("REPLICAOF", host, port)
	testutil.Eventually(q, "the replica has its master's data", func() bool {
		info, _ := q.servers[2].Do("INFO", "replication").(string)
		return strings.Contains(info, "master_link_status:up")
	})

	c := q.client(clientConfig{})
	const reason = "node 1 and node 3 replicate the same data"
	testutil.Eventually(q, "the servers are refused", func() bool { // a majority may reply before the replica does
		l, err := c.Mutex("n", nil).TryLock(t.Context())
		if err == nil {
			q.unlock(l)
			err = c.Ping(t.Context())
		}
		return errors.Is(err, holdfast.ErrRefused) && strings.Contains(err.Error(), reason)
	})
	q.wantFinding(c, "shared-fate", holdfast.Critical, reason)
	q.wantFinding(c, "vote", holdfast.Warning, "the server is a replica; list only its master")

	q.servers[2].Do("REPLICAOF", "NO", "ONE")
	testutil.Eventually(q, "locks are granted again", func() bool {
		l, err := c.Mutex("n", nil).TryLock(t.Context())
		if err == nil {
			q.unlock(l)
		}
		return err == nil
	})
}

// votes reports whether server i is out of quarantine.
func (q *redisQuorum) votes(i int) (voting bool) {
	q.Helper()
	q.withNode(i, func(_ driver.Proposer, x driver.Standing) { voting = x.Voting })
	return voting
}
