package redisstore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A master loses its place and gets it back, without what was granted meanwhile and
// with a clock that is behind. A client that has slept through that knows the server
// from before, and must not take that for what it is now.
func TestMasterComesBack(t *testing.T) {
	t.Parallel()
	a, b := redistest.Start(t, clocked), redistest.Start(t, clocked)
	follow := func(s, master *redistest.Server) {
		host, port := "no", "one"
		if master != nil {
			host, port, _ = strings.Cut(master.Addr(), ":")
		}
		s.Do("REPLICAOF", host, port)
		if master != nil {
			newSite(t, s, "").until("a copy of its master", func() bool {
				info, _ := s.TryDo("ROLE")
				role, _ := info.([]any)
				return len(role) > 3 && role[3] == "connected"
			})
		}
	}
	a.Skew(-time.Minute)
	follow(b, a)
	sleeper := openURL(t, a.URL())
	s := newSite(t, a, "")
	s.token(sleeper, "k")

	follow(b, nil)
	follow(a, b)
	other := openURL(t, b.URL())
	s.token(other, "k")
	b.Do("WAIT", 1, 0)
	a.Stop() // and hears nothing of what follows
	b.Do("CLIENT", "KILL", "TYPE", "replica")
	most := s.token(other, "k")
	b.Kill()
	a.Cont()
	follow(a, nil)
	time.Sleep(3 * time.Second) // for which nobody trusts a server without a word
	if token := s.token(sleeper, "k"); token <= most {
		t.Errorf("the master that came back gave %d, the one in between %d", token, most)
	}
}

// A replica in a cluster takes its master's place, without the latest grants and
// with a clock that is behind.
func TestTokensAfterClusterFailover(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, clocked)
	master := c.Master("k")
	heir := c.Replica(master)
	heir.Skew(-30 * time.Minute)
	locks := openURL(t, "redis+cluster://"+master.Addr())
	s := newSite(t, master, "")
	s.token(locks, "k")
	heir.Stop()
	master.Do("CLIENT", "KILL", "TYPE", "replica")
	lost := s.token(locks, "k")
	master.Kill()
	heir.Cont()
	c.Promote(heir)
	if token := s.token(openURL(t, "redis+cluster://"+heir.Addr()), "k"); token <= lost {
		t.Errorf("the new master gave %d, the old one %d", token, lost)
	}
}

// A node of a cluster gets a later epoch, as with each slot that moves there, and then
// loses its counters. A client that always hears it notices the epoch in time.
func TestEpochWithinReign(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	f := &field{newSite(t, c.Master("k"), redisstore.HashLayout), c}
	f.cluster = true
	k := f.named("k", f.Server)
	other, store := f.other("k"), f.store()
	busy, err := holdfast.New(store, nil)
	if err != nil {
		t.Fatal(err)
	}
	f.token(busy, k)
	for _, node := range []*redistest.Server{other, f.Server} {
		f.until("a later epoch", func() bool { return strings.HasPrefix(node.Do("CLUSTER", "BUMPEPOCH").(string), "BUMPED") })
	}
	token := f.token(f.open(), k)
	f.Do("DEL", f.counter(k))
	redisstore.LetPass(store, time.Minute)
	if next := f.token(busy, k); next <= token {
		t.Errorf("a client that knew the node before its epoch got %d after %d", next, token)
	}
}

// A new master has no room for its epoch: no lock can be taken, as on any server
// that is full, but one that is held is renewed and released.
func TestFullHeir(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	c := openURL(t, g.URL())
	l, err := c.Mutex("k", long).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g.Servers[0].Do("WAIT", 2, 0)
	for _, s := range g.Servers[1:] {
		s.Do("CONFIG", "SET", "maxmemory", 1)
	}
	newSite(t, g.Failover(), "").until("refused", func() bool { // by the old master for another reason, if at all
		_, err := c.Mutex("other", nil).TryLock(t.Context())
		return errors.Is(err, holdfast.ErrRefused) && strings.Contains(err.Error(), "maxmemory")
	})
	if err := l.Extend(t.Context(), 3*limit); err != nil {
		t.Errorf("Extend: %v", err)
	}
	if err := l.Unlock(); err != nil {
		t.Error(err)
	}
}

// A client asks over a dead connection whether its server is still the master. Locks
// that are held go on meanwhile.
func TestHeldWhileAsking(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.SharedGroup(t).Master(), redisstore.HashLayout)
	link := redistest.NewLink(t, s.Addr())
	c := reach(t, s.url(link.Addr()), unhurried)
	defer c.Close(ended())
	l := s.lock(c, "k", long)
	_ = c.Ping(ended()) // after which the client is not sure any more
	link.Record()
	link.HoldReplies("replication")
	other := begin(func() error { _, err := c.Mutex("other", long).TryLock(t.Context()); return err })
	link.WaitRequest(t, "replication")
	if err := errors.Join(l.Extend(t.Context(), 3*limit), l.Unlock()); err != nil {
		t.Error(err)
	}
	select {
	case err := <-other:
		t.Fatalf("the client did not ask, or no more: %v", err)
	default:
	}
	link.Let()
	if err := <-other; err != nil {
		t.Error(err)
	}
}
