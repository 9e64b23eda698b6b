package zkstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestOnlyAnUnusedSessionEnds(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	s := openStore(t, p.url)
	s.maxUnused = time.Hour // The test takes the place of maintain, and of the time.
	check(t, s.Ping(t.Context()))
	c := current(s)
	ends := func(meanwhile func()) bool {
		var quiet quietPeriod
		s.endUnusedSession(c, &quiet)
		meanwhile()
		quiet.since = quiet.since.Add(-s.maxUnused)
		s.endUnusedSession(c, &quiet)
		return !c.Alive()
	}
	if ends(func() { check(t, s.Ping(t.Context())) }) {
		t.Fatal("the session ended after a call")
	}

	first, err := s.Try(t.Context(), request("a"))
	check(t, err)
	if ends(func() {}) {
		t.Fatal("the session of a holder ended")
	}
	_, err = s.Release(t.Context(), first.Hold)
	check(t, err)

	ctx, cancel := context.WithCancel(t.Context())
	watching := make(chan error, 1)
	go func() { watching <- s.WaitValue(ctx, "value", 0) }()
	testutil.Eventually(t, "the watch has begun", func() bool { return s.use.begun.Load() > s.use.ended.Load() })
	if ends(func() {}) {
		t.Fatal("the session of a watcher ended")
	}
	cancel()
	<-watching

	if !ends(func() {}) {
		t.Fatal("the unused session remains")
	}
	next, err := s.Try(t.Context(), request("a"))
	check(t, err)
	if next.Hold.Token <= first.Hold.Token || current(s).SessionID() == c.SessionID() {
		t.Errorf("the token %d follows %d, and the session %x follows %x", next.Hold.Token, first.Hold.Token, current(s).SessionID(), c.SessionID())
	}
}

func TestSessionAfterAnUnusedOneBeginsAtTheServerThatWorked(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	a, url := p.link()
	b, _ := p.link()
	s := openStore(t, url)
	s.servers, s.maxUnused = []string{a.Addr(), b.Addr()}, time.Hour
	a.Refuse()
	check(t, s.Ping(t.Context()))
	a.Accept()
	for range 8 {
		var quiet quietPeriod
		c := current(s)
		s.endUnusedSession(c, &quiet)
		quiet.since = quiet.since.Add(-s.maxUnused)
		s.endUnusedSession(c, &quiet)
		check(t, s.Ping(t.Context()))
		if next := current(s); next == c || next.Addr != c.Addr {
			t.Fatalf("the session at %s was followed by one at %s", c.Addr, next.Addr)
		}
	}
}
