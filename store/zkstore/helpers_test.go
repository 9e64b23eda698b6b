package zkstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// long is a TTL and a session timeout that no test reaches. It also keeps heartbeats out
// of the tests that count requests.
const long = 10 * time.Minute

var openACL = zk.WorldACL(zk.PermAll)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(servertest.ProcessGoroutine))
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

var wantError = testutil.WantError()

func openStore(tb testing.TB, url string) *Store {
	tb.Helper()
	c, err := parseURL(url, holdfast.Options{Timeout: testutil.Timeout})
	check(tb, err)
	if !strings.Contains(url, "session_timeout") {
		c.sessionTimeout = long
	}
	s := newStore(c)
	tb.Cleanup(func() { s.Close(context.Background()) })
	return s
}

// A client is a lock client with access to its store.
type client struct {
	*holdfast.Client
	store *Store
	tb    testing.TB
}

func openClient(tb testing.TB, url string) client {
	tb.Helper()
	s := openStore(tb, url)
	c, err := holdfast.New(s, &s.client)
	check(tb, err)
	tb.Cleanup(func() { c.Close(tb.Context()) }) // already canceled, so it waits for no lease
	check(tb, c.Ping(tb.Context()))
	return client{c, s, tb}
}

func (c client) mutex(name string) *holdfast.Mutex {
	return c.Mutex(name, &holdfast.MutexOptions{TTL: long, Wait: testutil.Timeout})
}

func (c client) lock(name string) *holdfast.Lease {
	c.tb.Helper()
	l, err := c.mutex(name).Lock(c.tb.Context())
	check(c.tb, err)
	return l
}

// A place is an empty set of locks, with a plain client to examine it.
type place struct {
	*zk.Conn
	tb        testing.TB
	server    *zktest.Server
	url, root string
}

func newPlace(tb testing.TB) place { return placeOn(tb, zktest.Shared(tb)) }

func placeOn(tb testing.TB, server *zktest.Server) place {
	url := server.URL(tb)
	return place{server.Client(tb), tb, server, url, openStore(tb, url).root}
}

// link returns a faulty link to the server, and the URL that uses it.
func (p place) link() (*servertest.Link, string) {
	l := servertest.NewLink(p.tb, p.server.Addr())
	return l, l.URL(p.url)
}

func (p place) children(name string) []string {
	p.tb.Helper()
	children, _, err := p.Children(path.Join(p.root, name))
	check(p.tb, ignore(err, zk.ErrNoNode))
	slices.SortFunc(children, func(a, b string) int { return cmp.Compare(sequence(a), sequence(b)) })
	return children
}

func (p place) awaitChildren(name string, n int) {
	p.tb.Helper()
	testutil.Eventually(p.tb, fmt.Sprintf("%q has %d children", name, n), func() bool { return len(p.children(name)) == n })
}

// deleteHolder deletes the first node of a lock, as an operator might.
func (p place) deleteHolder(name string) {
	p.tb.Helper()
	check(p.tb, p.Delete(path.Join(p.root, name, p.children(name)[0]), -1))
}

// endSession ends the session of s from another connection.
func (p place) endSession(s *Store) {
	p.tb.Helper()
	p.endGivenSession(s, current(s))
}

// endGivenSession ends the session of a connection of s, which may have failed since.
func (p place) endGivenSession(s *Store, of *conn) {
	p.tb.Helper()
	d := s.dialer()
	d.Servers, d.SessionExpired = []string{p.server.Addr()}, func() { p.tb.Error("the session had already expired") }
	c, err := d.Connect(of.Conn, nil)
	check(p.tb, err)
	c.Close()
	c.Fail(nil)
}

func current(s *Store) *conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conn
}

func request(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: ownerid.New(ownerid.NewClientID()), TTL: long, Queue: true}
}

func grant(tb testing.TB, s *Store, r driver.Request) driver.Hold {
	tb.Helper()
	g, err := s.Try(tb.Context(), r)
	check(tb, err)
	return g.Hold
}

func busy(tb testing.TB, s *Store, r driver.Request) *driver.Busy {
	tb.Helper()
	_, err := s.Try(tb.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		tb.Fatalf("Try returned %v, want Busy", err)
	}
	return b
}

func release(tb testing.TB, s *Store, h driver.Hold) {
	tb.Helper()
	if r, err := s.Release(tb.Context(), h); err != nil || !r.Freed {
		tb.Fatalf("Release returned %+v, %v", r, err)
	}
}

func renew(s *Store, hs ...driver.Hold) error {
	errs := make([]error, len(hs))
	s.Renew(context.Background(), hs, func(i int, _ driver.Validity, err error) { errs[i] = err })
	return cmp.Or(errs...)
}

// start runs f in a goroutine, and returns a function that waits for its result.
func start(tb testing.TB, f func() error) func() error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return func() error {
		tb.Helper()
		return testutil.Receive(tb, "the result of the call", done)
	}
}

func errOf[T any](_ T, err error) error { return err }

func conform(t *testing.T, newURL func(testing.TB) string) {
	drivertest.Run(t, drivertest.Harness{
		Parallel: true, LazyExpiry: true,
		Place: func(tb testing.TB) func() driver.Store {
			url := newURL(tb)
			return func() driver.Store { return openStore(tb, url) }
		},
	})
}

func withUser(url, credentials string) string {
	return strings.Replace(url, "://", "://"+credentials+"@", 1)
}
