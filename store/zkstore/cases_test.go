package zkstore

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

func TestB003WaiterWithDeletedTicketQueuesAgain(t *testing.T) {
	p := newPlace(t)
	a, b := openStore(t, p.url), openStore(t, p.url)
	held, second, third := grant(t, a, request("k")), request("k"), request("k")
	busy(t, b, second)
	busy(t, a, third)
	check(t, p.Delete(p.root+"/k/"+p.children("k")[2], -1))
	release(t, a, held)
	busy(t, b, second)
	held = grant(t, a, third)
	release(t, a, held)
	if h := grant(t, b, second); h.Token <= held.Token {
		t.Errorf("token %d follows %d", h.Token, held.Token)
	}
}

func TestB009RenewalDoesNotRestoreDeletedNode(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	for _, watched := range []bool{false, true} {
		h := grant(t, s, request("k"))
		if watched {
			check(t, renew(s, h))
		}
		p.deleteHolder("k")
		wantError(t, renew(s, h), driver.ErrGone, "")
		p.awaitChildren("k", 0) // the store deletes the twin
	}
}

func TestB019RepeatedReleaseSparesNextHold(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s := openStore(t, url)
	first := grant(t, s, request("k"))
	check(t, renew(s, first))
	link.DropReplies()
	result := start(t, func() error { return errOf(s.Release(t.Context(), first)) })
	p.awaitChildren("k", 0)
	link.Reset()
	link.Heal()
	wantError(t, result(), driver.ErrUnknown, "")
	testutil.Eventually(t, "the store reconnects", func() bool { return s.Ping(t.Context()) == nil })
	second := grant(t, s, request("k"))
	if r, err := s.Release(t.Context(), first); err != nil || r.Freed {
		t.Errorf("the repeated Release returned %+v, %v", r, err)
	}
	release(t, s, second)
}

func TestB033ReleaseBetweenWatchAndWait(t *testing.T) {
	p := newPlace(t)
	a, b, r := openStore(t, p.url), openStore(t, p.url), request("k")
	held := grant(t, a, request("k"))
	seen := busy(t, b, r)
	fired := current(b).Watch(zkconn.Target{Path: seen.Seen.(obstacle).path}).Done()
	release(t, a, held)
	testutil.Receive(t, "the event", fired)
	check(t, start(t, func() error { return b.Wait(t.Context(), r, seen) })())
	grant(t, b, r)
}

func TestB049PredecessorGoneBeforeWatch(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	a, b, r := openStore(t, p.url), openStore(t, url), request("k")
	held := grant(t, a, request("k"))
	seen := busy(t, b, r)
	link.HoldRequests()
	result := start(t, func() error { return b.Wait(t.Context(), r, seen) })
	link.WaitRequest(t, held.Owner)
	release(t, a, held)
	link.Resume()
	check(t, result())
	grant(t, b, r)
}

func TestB081CancelWhileCreateIsInFlight(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	openClient(t, p.url).lock("k")
	b := openClient(t, url)
	link.HoldReplies(twinSuffix)
	ctx, cancel := context.WithCancel(t.Context())
	result := start(t, func() error { return errOf(b.mutex("k").Lock(ctx)) })
	p.awaitChildren("k", 4)
	cancel()
	wantError(t, result(), context.Canceled, "")
	link.Resume()
	p.awaitChildren("k", 2)
}

func TestB097FailedAttemptsLeaveNothing(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	held, s := grant(t, openStore(t, p.url), request("k")), openStore(t, url)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for range 50 {
		r := request("k")
		r.Queue = false
		wantError(t, s.Wait(canceled, r, busy(t, s, r)), context.Canceled, "")
	}
	link.WaitRequest(t, held.Owner)
	if got := [...]int{link.Connections(), len(link.Requests(held.Owner)), len(p.children("k")), len(s.entries)}; got != [...]int{1, 1, 2, 0} {
		t.Errorf("the numbers of connections, watches, nodes and entries are %v", got)
	}
}

func TestB121LockAgainInNewSession(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	c := openClient(t, withUser(url, "app:secret"))
	old := c.lock("k")
	link.Refuse()
	p.endSession(c.store)
	link.Heal()
	testutil.Receive(t, "the loss", old.Context().Done())
	wantError(t, old.Unlock(), holdfast.ErrLost, "session expired")
	if l := c.lock("k"); l.Token() <= old.Token() {
		t.Errorf("token %d follows %d", l.Token(), old.Token())
	}
}

func TestB161LossIsReportedWithoutRenewal(t *testing.T) {
	p := newPlace(t)
	c := openClient(t, p.url)
	deleted, revoked := c.lock("deleted"), c.lock("revoked")
	p.deleteHolder("deleted")
	testutil.Receive(t, "the loss", deleted.Context().Done())
	wantError(t, deleted.Check(), holdfast.ErrLost, "")
	h, err := c.Holder(t.Context(), "revoked")
	check(t, err)
	check(t, c.Revoke(t.Context(), h, nil))
	testutil.Receive(t, "the revocation", revoked.Context().Done())
	wantError(t, revoked.Check(), holdfast.ErrRevoked, "")
}
