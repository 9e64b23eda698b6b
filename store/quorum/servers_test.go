package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// absences are the ways in which a server can be away.
var absences = map[string]func(*redistest.Server){
	"killed":  (*redistest.Server).Kill,
	"stopped": (*redistest.Server).Stop,
}

// TestServersAway: with two of five servers away, locks are taken, extended and
// freed without a wait for them. One that does not answer would cost a wait of a
// minute, and the test has half of one.
func TestServersAway(t *testing.T) {
	for name, leave := range absences {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, 5, time.Hour, redistest.Spec{})
			c, other := f.client(machine{timeout: time.Minute}), f.client(machine{timeout: time.Minute})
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

// works takes a name many times, from two clients in turn.
func (f *fleet) works(c, other *holdfast.Client, times int, terms *holdfast.MutexOptions) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), patience)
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

// TestServersLost: without a majority nobody is granted anything and is told why,
// the holder learns at its own deadline, and all goes on by itself when the
// servers are back.
func TestServersLost(t *testing.T) {
	for name, leave := range absences {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, 5, 2*time.Second, redistest.Spec{AOF: true})
			c := f.client(machine{timeout: 500 * time.Millisecond})
			l := f.lock(c, "n", &holdfast.MutexOptions{TTL: 2 * time.Second})
			for _, s := range f.servers[:3] {
				leave(s)
			}
			f.until("TryLock says that there is no quorum", func() bool { // unless its own time ends first
				_, err := c.Mutex("other", &holdfast.MutexOptions{TTL: 2 * time.Second}).TryLock(t.Context())
				if !errors.Is(err, holdfast.ErrUnavailable) {
					t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrNoQuorum)
				}
				return errors.Is(err, holdfast.ErrNoQuorum)
			})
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
			f.until("locks are granted again", func() bool {
				l, ok := f.tries(c, "n", &holdfast.MutexOptions{TTL: 2 * time.Second})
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
			const ttl = 7 * time.Second // that no stall outlasts, and a node's time without a vote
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
				f.until("the node votes again", func() bool { refused(); return f.votes(i) })
				// Who asks all the time has the free node's vote nearly always.
				f.until("the node has the lock", func() bool { return f.owner(i, "n") == owner })
				refused()
			}
			f.must(l.Check())
			f.unlock(l)
			f.unlock(f.lock(other, "n", terms))
		})
	}
}

// owner returns who has a name on a server, or "".
func (f *fleet) owner(i int, name string) string {
	if keys := f.servers[i].Do("HKEYS", name).([]any); len(keys) > 0 {
		return fmt.Sprint(keys[0])
	}
	return ""
}

// everywhere is lock until each server has the name. A majority is enough for a
// lock: the last votes may still be under way, or have come to nothing.
func (f *fleet) everywhere(c *holdfast.Client, name string, o *holdfast.MutexOptions) (l *holdfast.Lease) {
	f.Helper()
	f.until("each server has the lock", func() bool {
		l = f.lock(c, name, o)
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			if owner := f.owner(0, name); owner != "" && f.all(name, owner) {
				return true
			}
		}
		f.release(l)
		return false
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
	f.until("no server has the lock", func() bool { return f.all(name, "") })
}
