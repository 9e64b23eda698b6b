package zkstore

import (
	"context"
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// permitRequest returns a request for permits of the semaphore k.
func permitRequest(permits, capacity int) driver.Request {
	r := requestAs(driver.Permit, "k")
	r.Permits, r.Capacity = permits, capacity
	return r
}

// addSemaphoreNode creates a sequential child of the semaphore k's ticketsNode or permitsNode, and
// returns its path.
func (p place) addSemaphoreNode(parent, prefix string) string {
	p.tb.Helper()
	if found, _, _ := p.Exists(p.root + "/k/" + parent); !found {
		p.addForeign(parent, zk.FlagPersistent)
	}
	return p.addForeign(parent+"/"+prefix, zk.FlagEphemeralSequential)
}

func (p place) wantSemaphoreNodes(tickets, permits int) {
	p.tb.Helper()
	if t, l := p.children("k/locks"), p.children("k/leases"); len(t) != tickets || len(l) != permits {
		p.tb.Errorf("the tickets are %q and the permits %q, want %d and %d", t, l, tickets, permits)
	}
}

// countLists returns how often the children of the semaphore k's ticketsNode or permitsNode
// were requested through the link.
func (p place) countLists(link *servertest.Link, parent string) (n int) {
	const getChildren2 = 12
	node := p.root + "/k/" + parent
	request := string(binary.BigEndian.AppendUint32([]byte{0, 0, 0, getChildren2}, uint32(len(node)))) + node
	for _, sent := range link.Requests(request) {
		n += strings.Count(sent, request)
	}
	return n
}

func TestStoredFormatOfSemaphore(t *testing.T) {
	p := newPlace(t)
	s, holder, waiter := openStore(t, p.url), permitRequest(2, 4), permitRequest(3, 4)
	events := make(chan driver.Event, 1)
	s.Attach(driver.ClientInfo{Host: "web"}, func(ev driver.Event) { events <- ev })
	holder.Owner, waiter.Owner = "client:1", "client:2"
	h := grant(t, s, holder)
	busy(t, s, waiter)
	check(t, s.Break(t.Context(), "k", h.Owner, h.Token, false))
	if ev := testutil.Receive(t, "the event", events); ev.Kind != driver.Revoked || ev.Owner != h.Owner {
		t.Errorf("the event is %+v, want the revocation", ev)
	}
	if hs, err := s.Inspect(t.Context(), "k"); len(hs) != 1 || !hs[0].Revoked || hs[0].Client.Host != "web" {
		t.Errorf("Inspect returned %+v, %v", hs, err)
	}
	var got []string
	for _, parent := range []string{"leases", "locks"} {
		for _, child := range append([]string{""}, p.children("k/"+parent)...) {
			data, stat, err := p.Get(path.Join(p.root, "k", parent, child))
			check(t, err)
			own := stat.EphemeralOwner == current(s).SessionID()
			got = append(got, fmt.Sprintf("%s/%s ephemeral=%v token=%v %s", parent, child, own, stat.Czxid == h.Token, data))
		}
	}
	want := []string{
		"leases/ ephemeral=false token=false _c_client:1-2of4-lease-0000000000 first",
		`leases/_c_client:1-2of4-lease-0000000000 ephemeral=true token=true __REVOKE__{"host":"web"}`,
		"leases/_c_client:1-2of4-lease-0000000001 ephemeral=true token=true ",
		"locks/ ephemeral=false token=false ",
		`locks/_c_client:2-3of4-lock-0000000001 ephemeral=true token=false {"host":"web"}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("the nodes are\n%q, want\n%q", got, want)
	}
}

// Curator adds its permit as soon as its ticket is first, and deletes the ticket once the
// permit fits.
func TestCuratorWaitsWithItsPermit(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), permitRequest(1, 2)
	ours, theirs := grant(t, s, permitRequest(1, 2)), p.addSemaphoreNode(permitsNode, "_c_1f-lease-")
	ticket := p.addSemaphoreNode(ticketsNode, "_c_2e-lock-")
	wantKinds(t, s, "[permit permit] [permit]")
	p.addSemaphoreNode(permitsNode, "_c_3d-lease-")
	wantKinds(t, s, "[permit permit] [permit]")
	busy(t, s, r)
	release(t, s, ours)
	busy(t, s, r)
	check(t, p.Delete(ticket, -1))
	seen := busy(t, s, r)
	check(t, p.Delete(theirs, -1)) // before the watch is set
	check(t, start(t, func() error { return s.Wait(t.Context(), r, seen) })())
	grant(t, s, r)
}

func TestCuratorPermitsDoNotKeepTheLimit(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	p.addSemaphoreNode(permitsNode, "_c_1f-lease-")
	release(t, s, grant(t, s, permitRequest(1, 2)))
	grant(t, s, permitRequest(2, 3))
	wantError(t, errOf(s.Try(t.Context(), permitRequest(1, 2))), driver.ErrKind, "limit of 3, not 2")
}

// A request that is about to be refused has a ticket for a moment.
func TestMismatchedTicketsFailNoOtherWaiter(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), permitRequest(1, 5)
	h := grant(t, s, permitRequest(1, 5))
	ticket := p.addSemaphoreNode(ticketsNode, semaphoreNodePrefix("other:1", 1, 9)+mutexSuffix)
	busy(t, s, r)
	p.addForeign("_c_1f-lock-", zk.FlagEphemeralSequential)
	check(t, p.Delete(ticket, -1))
	release(t, s, grant(t, s, r))
	release(t, s, h)

	p = newPlace(t)
	s, r = openStore(t, p.url), request("k")
	h = grant(t, s, request("k"))
	busy(t, s, r)
	p.addSemaphoreNode(ticketsNode, semaphoreNodePrefix("other:1", 1, 9)+mutexSuffix)
	wantKinds(t, s, "[mutex] [mutex]")
	release(t, s, h)
	grant(t, s, r)
}

// The ticket may be granted at any moment.
func TestTicketAloneSetsLimitAndKind(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	p.addSemaphoreNode(ticketsNode, semaphoreNodePrefix("other:1", 1, 9)+mutexSuffix)
	wantError(t, errOf(s.Try(t.Context(), permitRequest(1, 5))), driver.ErrKind, "limit of 9, not 5")
	wantError(t, errOf(s.Try(t.Context(), request("k"))), driver.ErrKind, "in use as a semaphore")
}

func TestTicketIsNotCountedTwice(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	a, b, first := openStore(t, p.url), openStore(t, url), permitRequest(1, 2)
	h := grant(t, a, permitRequest(2, 2))
	busy(t, a, first)
	release(t, a, h)
	link.HoldRequests("k/leases")
	result := start(t, func() error { return errOf(b.Try(t.Context(), permitRequest(1, 2))) })
	link.WaitRequest(t, "k/leases")
	grant(t, a, first)
	link.Resume()
	check(t, result())
}

func TestSemaphoreWriteWithUnknownOutcome(t *testing.T) {
	// Each text is in the request for the ticket or the permits, and in its reply.
	for _, write := range []string{"2of2" + mutexSuffix, permitSuffix + "0000000001"} {
		for _, applied := range []bool{false, true} {
			for _, retry := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/applied=%v/retry=%v", write, applied, retry), func(t *testing.T) {
					t.Parallel()
					p := newPlace(t)
					link, url := p.link()
					s, r := openStore(t, url), permitRequest(2, 2)
					release(t, s, grant(t, s, permitRequest(1, 2)))
					drop, await := link.DropRequests, link.WaitRequest
					if applied {
						drop, await = link.DropReplies, link.WaitDroppedReply
					}
					drop(write)
					result := start(t, func() error { return errOf(s.Try(t.Context(), r)) })
					await(t, write)
					before := p.children("k/leases")
					link.Reset()
					link.Heal()
					wantError(t, result(), driver.ErrUnknown, "")
					testutil.Eventually(t, "the store reconnects", func() bool { return s.Ping(t.Context()) == nil })
					if retry {
						link.ClearHistory()
						h := grant(t, s, r)
						if hs, err := s.Inspect(t.Context(), "k"); len(hs) != 1 || hs[0].Token != h.Token {
							t.Errorf("Inspect returned %+v, %v; want token %d", hs, err, h.Token)
						}
						if len(before) > 0 && len(link.Requests(write)) > 0 {
							t.Error("the permits were created again")
						}
						p.wantSemaphoreNodes(0, 2)
					}
					check(t, errOf(s.Release(t.Context(), driver.Hold{Name: r.Name, Owner: r.Owner})))
					p.wantSemaphoreNodes(0, 0)
				})
			}
		}
	}
}

func TestReleaseFollowsLatePermits(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s, r := openStore(t, url), permitRequest(2, 2)
	link.HoldRequests(permitSuffix)
	ctx, cancel := context.WithCancel(t.Context())
	result := start(t, func() error { return errOf(s.Try(ctx, r)) })
	link.WaitRequest(t, permitSuffix)
	cancel()
	wantError(t, result(), driver.ErrUnknown, "")
	result = start(t, func() error { return errOf(s.Release(t.Context(), driver.Hold{Name: r.Name, Owner: r.Owner})) })
	link.Resume()
	check(t, result())
	p.wantSemaphoreNodes(0, 0)
}

func TestDeletedSemaphoreNodes(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), permitRequest(3, 3)
	h := grant(t, s, permitRequest(3, 3))
	busy(t, s, r)
	p.deleteHolder("k/locks")
	p.deleteHolder("k/leases")
	wantError(t, renew(s, h), driver.ErrGone, "")
	p.awaitChildren("k/leases", 0)
	check(t, p.Delete(p.root+"/k/leases", -1)) // as the servers do
	h = grant(t, s, r)
	check(t, p.Delete(path.Join(p.root, "k/leases", p.children("k/leases")[1]), -1))
	check(t, s.Break(t.Context(), "k", h.Owner, h.Token, true))
	p.wantSemaphoreNodes(0, 0)
}

func TestIdleSemaphoreIsDeleted(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	release(t, s, grant(t, s, permitRequest(1, 2)))
	s.deleteIdleParents(current(s), time.Now().Add(parentIdleTime))
	if got := p.children(""); len(got) > 0 {
		t.Errorf("the nodes %q are left", got)
	}
}

func TestOversizedHoldIsRefused(t *testing.T) {
	s, r := openStore(t, newPlace(t).url), permitRequest(driver.MaxPermits, driver.MaxCapacity)
	r.Name = strings.Repeat("/", 1000)
	wantError(t, errOf(s.Try(t.Context(), r)), driver.ErrRefused, "shorten the name")
	r.Permits = 100
	release(t, s, grant(t, s, r))
}

func TestPermitsAreNotListed(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s := openStore(t, url)
	grant(t, s, permitRequest(1, 2))
	h := grant(t, s, permitRequest(1, 2))
	busy(t, s, permitRequest(1, 2))
	check(t, renew(s, h))
	release(t, s, h)
	if n := p.countLists(link, permitsNode); n > 0 {
		t.Errorf("the permits were listed %d times", n)
	}
}

func TestHandOffDoesNotListQueue(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s := openStore(t, url)
	h, queue := grant(t, s, permitRequest(1, 1)), []driver.Request{permitRequest(1, 1), permitRequest(1, 1), permitRequest(1, 1)}
	for _, r := range queue {
		busy(t, s, r)
	}
	link.ClearHistory()
	for _, r := range queue {
		release(t, s, h)
		h = grant(t, s, r)
	}
	if n := p.countLists(link, ticketsNode); n > 0 {
		t.Errorf("the queue was listed %d times", n)
	}
}

// Only a new grant to the ticket before it, as the first one, shows that a ticket is first.
func TestWaiterDoesNotAssumeItIsFirst(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), permitRequest(1, 2)
	h := grant(t, s, permitRequest(2, 2))
	check(t, s.Break(t.Context(), "k", h.Owner, h.Token, true))
	p.addSemaphoreNode(ticketsNode, semaphoreNodePrefix(h.Owner, 2, 2)+mutexSuffix)
	busy(t, s, r)
	busy(t, s, r)

	s = openStore(t, newPlace(t).url)
	h = grant(t, s, permitRequest(2, 2))
	rs := []driver.Request{permitRequest(1, 2), permitRequest(1, 2), permitRequest(1, 2)}
	for _, r := range rs {
		busy(t, s, r)
	}
	release(t, s, h)
	grant(t, s, rs[1])
	busy(t, s, rs[2])
}

func TestOnlyFirstWaitersWatchPermits(t *testing.T) {
	const capacity = 2 * lookAhead
	s := openStore(t, newPlace(t).url)
	grant(t, s, permitRequest(capacity, capacity))
	for i := range capacity {
		targets := busy(t, s, permitRequest(1, capacity)).Seen.(shortage)
		if permits := targets[len(targets)-1].Pzxid != 0; permits != (i < lookAhead) || len(targets) > lookAhead {
			t.Errorf("waiter %d watches %v", i, targets)
		}
	}
}

func TestPermitsNeverExceedLimit(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	c := storetest.Contention{Names: []string{"k"}, Rounds: testutil.Rounds(t, 10, 100), TTL: long, Work: 30 * time.Millisecond}
	c.PermitHolders(t, 5, 0, openClient(t, p.url).Client, openClient(t, p.url).Client, openClient(t, p.url).Client)
	p.awaitChildren("k/locks", 0)
	p.awaitChildren("k/leases", 0)
}
