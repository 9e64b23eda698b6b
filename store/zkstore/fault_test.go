package zkstore

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestLostReplyIsRecovered(t *testing.T) {
	for _, node := range []string{twinSuffix, markerSuffix} {
		p := newPlace(t)
		link, url := p.link()
		s, r := openStore(t, url), request("k")
		r.AtLeast = long
		link.DropReplies(node)
		result := start(t, func() error { return errOf(s.Try(t.Context(), r)) })
		link.WaitDroppedReply(t, node)
		before := p.children("k")
		link.Heal()
		wantError(t, result(), driver.ErrUnknown, "")
		h := grant(t, s, r)
		if after := p.children("k"); len(after) != 3 || after[0] != before[0] {
			t.Errorf("the children changed from %q to %q", before, after)
		}
		release(t, s, h)
		p.awaitChildren("k", 0)
	}
}

func TestAbandonedCreateExpires(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s, r := openStore(t, url), request("k")
	r.TTL = 100 * time.Millisecond
	link.DropReplies(twinSuffix)
	result := start(t, func() error { return errOf(s.Try(t.Context(), r)) })
	link.WaitDroppedReply(t, twinSuffix)
	link.Heal()
	wantError(t, result(), driver.ErrUnknown, "")
	p.awaitChildren("k", 0)
}

func TestReleaseFollowsLateCreate(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s, r := openStore(t, url), request("k")
	link.HoldRequests(twinSuffix)
	ctx, cancel := context.WithCancel(t.Context())
	result := start(t, func() error { return errOf(s.Try(ctx, r)) })
	link.WaitRequest(t, twinSuffix)
	cancel()
	wantError(t, result(), driver.ErrUnknown, "")
	result = start(t, func() error { return errOf(s.Release(t.Context(), driver.Hold{Name: r.Name, Owner: r.Owner})) })
	link.Resume()
	check(t, result())
	grant(t, s, request("k"))
}

func TestDeletionWhileDisconnected(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s := openStore(t, url)
	kept, deleted := grant(t, s, request("kept")), grant(t, s, request("deleted"))
	check(t, renew(s, kept, deleted))
	link.Refuse()
	link.Reset()
	p.deleteHolder("deleted")
	link.Heal()
	testutil.Eventually(t, "a renewal succeeds", func() bool { return renew(s, kept) == nil })
	wantError(t, renew(s, deleted), driver.ErrGone, "")
}

func TestRestartKeepsHoldsAndQueue(t *testing.T) {
	server := zktest.Start(t, zktest.Options{})
	url := server.URL(t)
	a, b, r := openStore(t, url), openStore(t, url), request("k")
	held := grant(t, a, request("k"))
	busy(t, b, r)
	before := current(a).SessionID()
	server.Kill()
	wantError(t, errOf(Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})), holdfast.ErrUnavailable, "refused")
	server.Restart()
	testutil.Eventually(t, "both reconnect", func() bool { return renew(a, held) == nil && b.Ping(t.Context()) == nil })
	if current(a).SessionID() != before {
		t.Error("the hold was renewed in another session")
	}
	busy(t, a, request("k"))
	release(t, a, held)
	grant(t, b, r)
}

func TestDeadServerIsSkipped(t *testing.T) {
	s := openStore(t, zktest.Shared(t).URL(t))
	s.servers = []string{servertest.Addr(t), s.servers[0]}
	grant(t, s, request("k"))
}

func TestCloseEndsSessionUnlessHeld(t *testing.T) {
	p := newPlace(t)
	holder, waiter := openStore(t, p.url), openStore(t, p.url)
	held := grant(t, holder, request("k"))
	busy(t, waiter, request("k"))
	check(t, holder.Close(t.Context()))
	check(t, waiter.Close(t.Context()))
	p.awaitChildren("k", 2)
	if b := busy(t, openStore(t, p.url), request("k")); b.Owner != held.Owner {
		t.Errorf("the holder is %q, want %q", b.Owner, held.Owner)
	}
}

func TestNegotiatedTimeout(t *testing.T) {
	s, r := openStore(t, zktest.Shared(t).URL(t)+"?session_timeout=1h"), request("k")
	r.TTL = time.Hour
	g, err := s.Try(t.Context(), r)
	check(t, err)
	if v := g.Validity; v.Session != long || v.TTL > long || v.TTL < long/2 {
		t.Errorf("the validity is %+v in a session of %v", v, long)
	}
	wantFinding(t, s, "session", driver.Warning)
}

// In one session, these holds would leave a log entry that the server cannot read.
func TestServerRestartsAfterManyHolds(t *testing.T) {
	server := zktest.Start(t, zktest.Options{})
	s := openStore(t, server.URL(t))
	holds := make([]driver.Hold, 400)
	forEach(len(holds), func(i int) {
		g, err := s.Try(t.Context(), request(strings.Repeat("/", 1000)+strconv.Itoa(i)))
		if holds[i] = g.Hold; err != nil {
			t.Error(err)
		}
	})
	check(t, renew(s, holds...))
	last := holds[len(holds)-1]
	r := request(last.Name)
	seen := busy(t, s, r)
	release(t, s, holds[0]) // makes room in the first session
	release(t, s, last)
	check(t, s.Wait(t.Context(), r, seen))
	grant(t, s, r)
	for ; s != nil; s = s.next.Load() {
		current(s).Close()
	}
	server.Restart()
}
