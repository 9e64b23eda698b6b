package zkstore

import (
	"errors"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// steadyServer never deletes empty containers, which would change the next requests.
var steadyServer = servertest.Once(func(tb testing.TB) *zktest.Server {
	return zktest.Start(tb, zktest.Options{JavaArgs: []string{"-Dznode.container.checkIntervalMs=86400000"}})
})

// tryAs returns a request for k that does not wait. A semaphore has two permits, and it asks for both.
func tryAs(kind driver.Kind) driver.Request {
	r := requestAs(kind, "k")
	if r.Queue = false; kind == driver.Permit {
		r.Permits, r.Capacity = 2, 2
	}
	return r
}

// countingStore returns a store whose link records each request separately.
func (p place) countingStore() (*Store, *servertest.Link) {
	link := servertest.NewFramedLink(p.tb, p.server.Addr(), zktest.Framing)
	s := openStore(p.tb, link.URL(p.url))
	check(p.tb, s.Init(p.tb.Context(), driver.InitOptions{}))
	check(p.tb, errOf(s.nodeACL(current(s))))
	link.ClearHistory()
	return s, link
}

// refusedWithoutTicket returns the refusal of r, and checks that no request has named its owner.
func refusedWithoutTicket(t *testing.T, s *Store, link *servertest.Link, r driver.Request) *driver.Busy {
	t.Helper()
	b := busy(t, s, r)
	if len(link.Requests(r.Owner)) > 0 {
		t.Error("the refused request took a ticket")
	}
	return b
}

func TestRefusedTryTakesNoTicket(t *testing.T) {
	for _, c := range []struct {
		name        string
		held, tried driver.Kind
		atLeast     time.Duration
		otherChild  string
	}{
		{name: "mutex", held: driver.Mutex, tried: driver.Mutex},
		{name: "writer", held: driver.Write, tried: driver.Write},
		{name: "writer behind a reader", held: driver.Read, tried: driver.Write},
		{name: "minimum hold", held: driver.Mutex, tried: driver.Mutex, atLeast: long},
		{name: "former semaphore", held: driver.Mutex, tried: driver.Mutex, otherChild: ticketsNode},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := placeOn(t, steadyServer(t))
			s, link := p.countingStore()
			other, r := openStore(t, p.url), tryAs(c.held)
			r.AtLeast = c.atLeast
			h := grant(t, other, r)
			if c.otherChild != "" {
				p.addForeign(c.otherChild, zk.FlagPersistent)
			}
			if b := refusedWithoutTicket(t, s, link, tryAs(c.tried)); b.Owner != h.Owner || b.Kind != c.held || b.Resting || b.Left != -1 {
				t.Errorf("Try returned %+v", *b)
			}
			release(t, other, h)
			grant(t, s, tryAs(c.tried))
		})
	}
}

func TestTryRemembersThatItWasRefused(t *testing.T) {
	p := placeOn(t, steadyServer(t))
	s, link := p.countingStore()
	release(t, s, grant(t, s, tryAs(driver.Mutex)))
	grant(t, openStore(t, p.url), request("k"))
	busy(t, s, tryAs(driver.Mutex))
	refusedWithoutTicket(t, s, link, tryAs(driver.Mutex))
}

// The waiter stands for the ticket of another refused try.
func TestTryBehindTicketDescribesAndCleansMarker(t *testing.T) {
	p := placeOn(t, steadyServer(t))
	s, link := p.countingStore()
	h := grant(t, s, request("k"))
	h.Rest = long
	release(t, s, h)
	busy(t, openStore(t, p.url), request("k"))
	busy(t, s, tryAs(driver.Mutex))
	if b := busy(t, s, tryAs(driver.Mutex)); !b.Resting || b.Owner != h.Owner || b.Left < long/2 {
		t.Errorf("Try returned %+v, want the minimum hold", *b)
	}
	check(t, errOf(p.Set(markerPath(path.Join(p.root, "k"), h.Owner), []byte("{}"), -1))) // ends the rest
	busy(t, s, tryAs(driver.Mutex))
	refusedWithoutTicket(t, s, link, tryAs(driver.Mutex))
}

func TestTryOfWrongKindBehindAnother(t *testing.T) {
	p := placeOn(t, steadyServer(t))
	s := openStore(t, p.url)
	grant(t, s, tryAs(driver.Permit))
	p.addForeign("other"+mutexSuffix, zk.FlagEphemeralSequential)
	_, err := openStore(t, p.url).Try(t.Context(), tryAs(driver.Write))
	if e, ok := errors.AsType[*driver.KindError](err); !ok || e.InUse != driver.Permit || e.Wanted != driver.Write {
		t.Errorf("Try returned %v", err)
	}
}

// A follower answers reads from what it has applied, so only a read after a write may refuse a try.
func TestTryIsRefusedOnlyAfterAWrite(t *testing.T) {
	const multi = "\x00\x00\x00\x0e"
	for _, kind := range []driver.Kind{driver.Mutex, driver.Permit} {
		p := placeOn(t, steadyServer(t))
		s, link := p.countingStore()
		other := openStore(t, p.url)
		h := grant(t, other, tryAs(kind))
		busy(t, s, tryAs(kind))
		link.ClearHistory()
		link.HoldRequests(multi)
		result := start(t, func() error { return errOf(s.Try(t.Context(), tryAs(kind))) })
		link.WaitRequest(t, multi)
		release(t, other, h)
		link.Resume()
		check(t, result())
	}
}

func TestTryOfContendedLockSurvivesLostReply(t *testing.T) {
	for _, kind := range []driver.Kind{driver.Mutex, driver.Permit} {
		for _, lost := range []string{"look", "ticket"} {
			p := placeOn(t, steadyServer(t))
			s, link := p.countingStore()
			other, r := openStore(t, p.url), tryAs(kind)
			release(t, s, grant(t, s, tryAs(kind)))
			h := grant(t, other, tryAs(kind))
			busy(t, s, tryAs(kind))
			release(t, other, h)
			pattern := map[string]string{"look": "", "ticket": r.Owner}[lost]
			link.DropReplies(pattern)
			result := start(t, func() error { return errOf(s.Try(t.Context(), r)) })
			link.WaitDroppedReply(t, pattern)
			link.Heal()
			wantError(t, result(), driver.ErrUnknown, "")
			if first, again := grant(t, s, r), grant(t, s, r); again.Token != first.Token {
				t.Errorf("the repeated request got token %d after %d", again.Token, first.Token)
			}
		}
	}
}

func TestRequestsOfLockAndOfUncontendedTry(t *testing.T) {
	const getData = "\x00\x00\x00\x04"
	withData := func(p place, _, _ *Store) {
		check(t, errOf(p.Create(p.root+"/k", []byte("data"), 0, openACL)))
	}
	withChildren := func(p place, s, _ *Store) {
		p.addForeign("a", zk.FlagPersistent)
		p.addForeign("b", zk.FlagPersistent)
		release(t, s, grant(t, s, request("k")))
	}
	afterRest := func(p place, _, other *Store) {
		h := grant(t, other, request("k"))
		h.Rest = long
		release(t, other, h)
		check(t, errOf(p.Set(markerPath(p.root+"/k", h.Owner), []byte("{}"), -1)))
	}
	afterRefusal := func(_ place, s, other *Store) {
		h := grant(t, other, request("k"))
		busy(t, s, tryAs(driver.Mutex))
		release(t, other, h)
	}
	for _, c := range []struct {
		name    string
		kind    driver.Kind
		prepare func(p place, s, other *Store)
		want    []int // for two grants, each with its release
	}{
		{"mutex", driver.Mutex, nil, []int{4, 2}},
		{"writer", driver.Write, nil, []int{4, 2}},
		{"reader", driver.Read, nil, []int{4, 2}},
		{"permits", driver.Permit, nil, []int{12, 6}},
		{"node with data", driver.Mutex, withData, []int{5, 4}},
		{"node with children", driver.Mutex, withChildren, []int{4, 4}},
		{"expired minimum hold", driver.Mutex, afterRest, []int{7, 4}},
		{"after a refusal", driver.Mutex, afterRefusal, []int{4, 2}},
	} {
		for _, queue := range []bool{false, true} {
			p := placeOn(t, steadyServer(t))
			s, link := p.countingStore()
			if c.prepare != nil {
				c.prepare(p, s, openStore(t, p.url))
				link.ClearHistory()
			}
			var got []int
			for range c.want {
				r := tryAs(c.kind)
				r.Queue = queue
				release(t, s, grant(t, s, r))
				got = append(got, len(slices.DeleteFunc(link.Requests(""), func(sent string) bool {
					return sent[8:12] == getData && strings.Contains(sent, r.Owner) // the watch of a hold that lasted
				})))
				link.ClearHistory()
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s, Queue=%v: the grants took %v requests, want %v", c.name, queue, got, c.want)
			}
		}
	}
}

func TestBurstOfTriesHasOneWinner(t *testing.T) {
	url := zktest.Shared(t).URL(t)
	clients := []client{openClient(t, url), openClient(t, url), openClient(t, url)}
	for burst := range 50 {
		leases := make([]*holdfast.Lease, 20)
		var wg sync.WaitGroup
		for i := range leases {
			wg.Go(func() {
				var err error
				leases[i], err = clients[i%(1+burst%len(clients))].mutex("k").TryLock(t.Context())
				if err != nil && !errors.Is(err, holdfast.ErrHeld) {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if leases = slices.DeleteFunc(leases, func(l *holdfast.Lease) bool { return l == nil }); len(leases) != 1 {
			t.Fatalf("burst %d has %d winners", burst, len(leases))
		}
		check(t, leases[0].Unlock())
	}
}

// refusedSemaphore returns a store that has just been refused permits of k, whose limit is 2.
func refusedSemaphore(t *testing.T) (p place, s, other *Store, link *servertest.Link) {
	p = placeOn(t, steadyServer(t))
	s, link = p.countingStore()
	other = openStore(t, p.url)
	h := grant(t, other, tryAs(driver.Permit))
	busy(t, s, tryAs(driver.Permit))
	release(t, other, h)
	link.ClearHistory()
	return p, s, other, link
}

func TestRefusedTryForPermitsTakesNoTicket(t *testing.T) {
	p, s, other, link := refusedSemaphore(t)
	one := func() driver.Request {
		r := tryAs(driver.Permit)
		r.Permits = 1
		return r
	}
	h := grant(t, other, one())
	waiter := p.addSemaphoreNode(ticketsNode, "other"+mutexSuffix)
	for range 2 {
		if b := refusedWithoutTicket(t, s, link, one()); b.Owner != h.Owner || b.Kind != driver.Permit {
			t.Errorf("Try returned %+v", *b)
		}
	}
	check(t, p.Delete(waiter, -1))
	grant(t, s, one())
}

func TestRefusedTryForPermitsStillFindsMismatch(t *testing.T) {
	for name, prepare := range map[string]func(place, *Store){
		"limit of a hold": func(_ place, other *Store) { grant(t, other, permitRequest(1, 3)) },
		"limit of a ticket": func(p place, _ *Store) {
			p.addSemaphoreNode(ticketsNode, semaphoreNodePrefix("a:1", 1, 3)+mutexSuffix)
		},
		"kind": func(p place, other *Store) {
			grant(t, other, request("k"))
			p.addSemaphoreNode(ticketsNode, "other"+mutexSuffix)
		},
	} {
		p, s, other, _ := refusedSemaphore(t)
		prepare(p, other)
		if _, err := s.Try(t.Context(), tryAs(driver.Permit)); !errors.Is(err, driver.ErrKind) {
			t.Errorf("%s: Try returned %v, want ErrKind", name, err)
		}
	}
}

// One of the two permits is free all the time.
func TestTryDoesNotCountReleasedPermitBesideLaterTicket(t *testing.T) {
	p, s, other, link := refusedSemaphore(t)
	h, r := grant(t, other, permitRequest(1, 2)), tryAs(driver.Permit)
	r.Permits = 1
	link.HoldRequests("k/locks")
	result := start(t, func() error { return errOf(s.Try(t.Context(), r)) })
	link.WaitRequest(t, "k/locks")
	release(t, other, h)
	p.addSemaphoreNode(ticketsNode, "other"+mutexSuffix)
	link.Resume()
	check(t, result())
}

func TestWaiterTakesItsTicketAtOnceAfterARefusal(t *testing.T) {
	for kind, want := range map[driver.Kind]int{driver.Mutex: 3, driver.Permit: 5} {
		p := placeOn(t, steadyServer(t))
		s, link := p.countingStore()
		grant(t, openStore(t, p.url), tryAs(kind))
		r := tryAs(kind)
		r.Queue = true
		busy(t, s, tryAs(kind))
		link.ClearHistory()
		if b := busy(t, s, r); b.Position != 1 || len(link.Requests("")) != want {
			t.Errorf("%v: Try returned position %d after %d requests, want %d", kind, b.Position, len(link.Requests("")), want)
		}
	}
}

// A read of a missing node has version 0, as a new node with data does.
func TestTryKeepsDataOfNodeCreatedAfterItsRead(t *testing.T) {
	p := placeOn(t, steadyServer(t))
	s, link := p.countingStore()
	other, r := openStore(t, p.url), tryAs(driver.Mutex)
	h := grant(t, other, request("k"))
	busy(t, s, tryAs(driver.Mutex))
	release(t, other, h)
	check(t, ignore(p.Delete(p.root+"/k", -1), zk.ErrNoNode))
	link.HoldRequests(r.Owner)
	result := start(t, func() error { return errOf(s.Try(t.Context(), r)) })
	link.WaitRequest(t, r.Owner)
	check(t, errOf(p.Create(p.root+"/k", []byte("data"), 0, openACL)))
	link.Resume()
	check(t, result())
	if data, _, err := p.Get(p.root + "/k"); string(data) != "data" {
		t.Errorf("Get returned %q, %v", data, err)
	}
}
