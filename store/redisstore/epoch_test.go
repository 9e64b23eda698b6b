package redisstore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A master loses its place and gets it back, without what was granted meanwhile and
// with a clock that is behind. A client that has slept through that knows the server
// from before, and must not take that for what it is now.
func TestMasterComesBack(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{Clock: true, Args: words("--repl-diskless-sync-delay 0")}
	a, b := redistest.Start(t, spec), redistest.Start(t, spec)
	follow := func(s, master *redistest.Server) {
		host, port := "no", "one"
		if master != nil {
			host, port, _ = strings.Cut(master.Addr(), ":")
		}
		s.Do("REPLICAOF", host, port)
		if master != nil {
			testutil.Eventually(t, "a copy of its master", func() bool {
				info, _ := s.TryDo("ROLE")
				role, _ := info.([]any)
				return len(role) > 3 && role[3] == "connected"
			})
		}
	}
	a.Skew(-time.Minute)
	follow(b, a)
	sleeper, store := openStore(t, a.URL(), *unhurried)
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
	redisstore.AgeLastReply(store, 3*time.Second)
	if token := s.token(sleeper, "k"); token <= most {
		t.Errorf("the master that came back gave %d, the one in between %d", token, most)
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
		testutil.Eventually(f, "a later epoch", func() bool { return strings.HasPrefix(node.Do("CLUSTER", "BUMPEPOCH").(string), "BUMPED") })
	}
	token := f.token(f.open(), k)
	f.Do("DEL", f.counter(k))
	redisstore.LetPass(store, time.Minute)
	if next := f.token(busy, k); next <= token {
		t.Errorf("a client that knew the node before its epoch got %d after %d", next, token)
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
	if err := errors.Join(l.Extend(t.Context(), time.Hour), l.Unlock()); err != nil {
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
