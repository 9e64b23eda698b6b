package zkstore

import (
	"bufio"
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// forget leaves the nodes of r without an entry, as a release and a restore do.
func forget(s *Store, r driver.Request) {
	e := s.find(r.Name, r.Owner)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(e)
}

// reconnect returns a new connection in the session of s.
func reconnect(t *testing.T, s *Store) *conn {
	t.Helper()
	current(s).Fail(nil)
	check(t, s.Ping(t.Context()))
	return current(s)
}

func sessionNodes(t *testing.T, c *conn) []string {
	t.Helper()
	paths, err := c.Ephemerals()
	check(t, err)
	return slices.Sorted(slices.Values(paths))
}

// holdAndAwaitEachKind returns the requests of holders and of waiters, on names with the prefix.
func holdAndAwaitEachKind(t *testing.T, s *Store, prefix string) (all []driver.Request) {
	t.Helper()
	permits := func() driver.Request {
		r := permitRequest(2, 3)
		r.Name, r.Queue = prefix+"/permits", true
		return r
	}
	for _, pair := range [][2]driver.Request{
		{request(prefix + "/mutex"), request(prefix + "/mutex")},
		{requestAs(driver.Read, prefix+"/read"), requestAs(driver.Write, prefix+"/read")},
		{requestAs(driver.Write, prefix+"/write"), requestAs(driver.Read, prefix+"/write")},
		{permits(), permits()},
	} {
		grant(t, s, pair[0])
		busy(t, s, pair[1])
		all = append(all, pair[:]...)
	}
	return all
}

func TestForgottenNodesOfAResumedSessionExpire(t *testing.T) {
	s := openStore(t, newPlace(t).url)
	kept := holdAndAwaitEachKind(t, s, "kept")
	want := sessionNodes(t, current(s))
	forgotten := holdAndAwaitEachKind(t, s, "forgotten")
	for _, r := range forgotten {
		forget(s, r)
	}
	c := reconnect(t, s)
	for _, r := range forgotten {
		testutil.Eventually(t, "the nodes have an entry", func() bool { return s.find(r.Name, r.Owner) != nil })
		e := s.find(r.Name, r.Owner)
		s.mu.Lock()
		if left := time.Until(e.deadline); left < long/2 || left > long {
			t.Errorf("the nodes of %q end in %v, want the session timeout", r.Name, left)
		}
		e.deadline = time.Now()
		s.mu.Unlock()
		s.tend(c, e)
	}
	if got := sessionNodes(t, c); !slices.Equal(got, want) {
		t.Errorf("the session has %q, want %q", got, want)
	}
	for pair := range slices.Chunk(kept, 2) {
		release(t, s, grant(t, s, pair[0]))
		grant(t, s, pair[1])
	}
}

func TestOwnerDoesNotWaitForItsForgottenTicket(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), request("k")
	grant(t, s, r)
	forget(s, r)
	busy(t, s, r)
	reconnect(t, s)
	p.awaitChildren("k", 2)
	grant(t, s, r)
}

func TestComparingASessionTakesOneRequest(t *testing.T) {
	p := newPlace(t)
	link := servertest.NewFramedLink(t, p.server.Addr(), zktest.Framing)
	s := openStore(t, link.URL(p.url))
	for _, r := range holdAndAwaitEachKind(t, s, "kept") {
		_ = renew(s, driver.Hold{Name: r.Name, Owner: r.Owner, TTL: long}) // sets the watch of a hold
	}
	link.ClearHistory()
	check(t, s.dropForgottenNodes(current(s)))
	if requests := link.Requests(""); len(requests) != 1 {
		t.Errorf("got the requests %q, want one", requests)
	}
}

// withoutGetEphemerals reads a request, and turns getEphemerals into one that the server lacks.
func withoutGetEphemerals(r *bufio.Reader) ([]byte, error) {
	request, err := zktest.Framing.Read(r)
	if err == nil && len(request) >= 12 && binary.BigEndian.Uint32(request[8:]) == 103 {
		request[11] = 200
	}
	return request, err
}

func TestServerThatCannotListNodesKeepsTheLocks(t *testing.T) {
	p := newPlace(t)
	link := servertest.NewFramedLink(t, p.server.Addr(), servertest.Framing{Read: withoutGetEphemerals})
	s := openStore(t, link.URL(p.url))
	h := grant(t, s, request("k"))
	link.Reset()
	testutil.Eventually(t, "the server has refused the request", s.cannotList.Load)
	testutil.Eventually(t, "a renewal succeeds", func() bool { return renew(s, h) == nil })
	check(t, s.dropForgottenNodes(current(s)))
	release(t, s, h)
}
