package etcdstore

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

const (
	longTTL       = 10 * time.Minute
	longTicketTTL = 30 * time.Second
)

var (
	check   = servertest.Check
	patient = &holdfast.Options{Timeout: testutil.Timeout}
)

// must(f())(t) returns the result of f, or stops the test.
func must[T any](v T, err error) func(testing.TB) T {
	return func(tb testing.TB) T {
		tb.Helper()
		check(tb, err)
		return v
	}
}

func errorOf[T any](_ T, err error) error { return err }

var wantError = testutil.WantError()

func wantEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func noEnv(string) string { return "" }

func openStore(tb testing.TB, url string) *Store {
	cfg := must(parseURL(url, noEnv))(tb)
	if !testutil.Soak { // This also limits the handshake.
		cfg.RequestTimeout = testutil.Timeout
	}
	s := newStore(must(rpc.Dial(cfg.Config))(tb), cfg.prefix, testutil.Timeout)
	tb.Cleanup(s.etcd.Close)
	return s
}

func newClient(tb testing.TB, s *Store) *holdfast.Client {
	c := must(holdfast.New(s, patient))(tb)
	tb.Cleanup(func() { _ = c.Close(tb.Context()) })
	return c
}

func mutex(c *holdfast.Client, name string) *holdfast.Mutex {
	return c.Mutex(name, &holdfast.MutexOptions{TTL: longTTL})
}

func request(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: ownerid.New(ownerid.NewClientID()), TTL: longTTL}
}

func queued(name string) driver.Request {
	r := request(name)
	r.Queue = true
	return r
}

func acquire(t *testing.T, s *Store, r driver.Request) driver.Hold {
	t.Helper()
	return must(s.Try(t.Context(), r))(t).Hold
}

func wantBusy(t *testing.T, s *Store, r driver.Request) *driver.Busy {
	t.Helper()
	_, err := s.Try(t.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		t.Fatalf("Try(%q) returned %v, want Busy", r.Name, err)
	}
	return b
}

func release(t *testing.T, s *Store, h driver.Hold) {
	t.Helper()
	wantEqual(t, "Freed", must(s.Release(t.Context(), h))(t).Freed, true)
}

func renew(ctx context.Context, s *Store, hs ...driver.Hold) error {
	errs := make([]error, len(hs))
	s.Renew(ctx, hs, func(i int, _ driver.Validity, err error) { errs[i] = err })
	return errors.Join(errs...)
}

func background(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return done
}

func wantFinding(t *testing.T, s *Store, name string, want driver.Severity) {
	t.Helper()
	var worst driver.Severity
	for _, f := range must(s.Diagnose(t.Context()))(t) {
		if f.Check == name {
			worst = max(worst, f.Severity)
		}
	}
	wantEqual(t, name, worst, want)
}

// A fixture has a store whose requests to a real server are counted and can be disturbed,
// and an undisturbed store of the same locks.
type fixture struct {
	t        *testing.T
	s, other *Store
	raw      *clientv3.Client
	observed *clientv3.Client // the client of s

	mu      sync.Mutex
	calls   map[string]int                        // by method; a stream counts once
	faults  map[string][]func(func() error) error // for the next calls of a method
	onReply func(any)                             // sees the replies of streams
	onKeys  func(int)                             // sees the number of keys in each other reply
	onUnary func(any)                             // sees each other reply

	onKeepAlive func() // is called for each reply to a keep-alive
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	return fixtureOn(t, etcdtest.Shared(t))
}

func fixtureOn(t *testing.T, server *etcdtest.Server) *fixture {
	f := &fixture{t: t, raw: server.Client(t), calls: map[string]int{}, faults: map[string][]func(func() error) error{}}
	cli := must(clientv3.New(clientv3.Config{
		Endpoints: []string{server.Addr()}, Logger: zap.NewNop(), Username: f.raw.Username, Password: f.raw.Password,
		DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(f.unary), grpc.WithChainStreamInterceptor(f.stream)},
	}))(t)
	t.Cleanup(func() { cli.Close() })
	f.observed = cli
	o := &Options{Prefix: rand.Text() + "/", Client: *patient}
	f.s, f.other = must(NewStore(cli, o))(t), must(NewStore(f.raw, o))(t)
	// No ticket expires on a busy machine, and no refresh is counted as a request.
	for _, s := range []*Store{f.s, f.other} {
		s.tickets.maxTTL, s.tickets.interval = longTicketTTL, time.Hour
	}
	t.Cleanup(f.s.etcd.Close)
	t.Cleanup(f.other.etcd.Close)
	return f
}

// withRealTickets gives the stores of f the usual tickets.
func (f *fixture) withRealTickets() *fixture {
	for _, s := range []*Store{f.s, f.other} {
		s.tickets.maxTTL, s.tickets.interval = maxTicketTTL, refreshInterval
	}
	return f
}

func (f *fixture) record(method string) (fault func(func() error) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	method = path.Base(method)
	f.calls[method]++
	if next := f.faults[method]; len(next) > 0 {
		fault, f.faults[method] = next[0], next[1:]
	}
	return fault
}

func (f *fixture) unary(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	fault := f.record(method)
	if f.onKeys != nil {
		defer func() { f.onKeys(countKeys(reply)) }()
	}
	if f.onUnary != nil {
		defer f.onUnary(reply)
	}
	if fault == nil {
		return invoke(ctx, method, request, reply, conn, opts...)
	}
	for _, o := range opts {
		if p, ok := o.(grpc.PeerCallOption); ok {
			p.PeerAddr.Addr = &net.TCPAddr{} // The request has left the client.
		}
	}
	return fault(func() error { return invoke(context.WithoutCancel(ctx), method, request, reply, conn) })
}

func countKeys(reply any) (n int) {
	switch r := reply.(type) {
	case *pb.RangeResponse:
		return len(r.GetKvs())
	case *pb.TxnResponse:
		for _, op := range r.Responses {
			n += countKeys(op.GetResponseRange())
		}
	}
	return n
}

func (f *fixture) stream(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	if fault := f.record(method); fault != nil {
		return nil, fault(func() error { return nil })
	}
	s, err := open(ctx, desc, conn, method, opts...)
	return observedStream{s, f}, err
}

type observedStream struct {
	grpc.ClientStream
	f *fixture
}

func (s observedStream) RecvMsg(reply any) error {
	err := s.ClientStream.RecvMsg(reply)
	if err == nil && s.f.onReply != nil {
		s.f.onReply(reply)
	}
	if _, ok := reply.(*pb.LeaseKeepAliveResponse); ok && err == nil && s.f.onKeepAlive != nil {
		s.f.onKeepAlive()
	}
	return err
}

func (f *fixture) count(method string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.calls[method]
}

// countWatches counts the watches that have started and the events that they have received.
func (f *fixture) countWatches() (started, events *atomic.Int32) {
	started, events = new(atomic.Int32), new(atomic.Int32)
	f.onReply = func(reply any) {
		w, _ := reply.(*pb.WatchResponse)
		if events.Add(int32(len(w.GetEvents()))); w.GetCreated() {
			started.Add(1)
		}
	}
	return started, events
}

func (f *fixture) inject(method string, fault func(send func() error) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults[method] = append(f.faults[method], fault)
}

var errReset = status.Error(codes.Unavailable, "connection reset")

func (f *fixture) loseReply(method string) {
	f.inject(method, func(send func() error) error {
		_ = send()
		return errReset
	})
}

// delay fails the next call of method, and returns a function that delivers its request.
func (f *fixture) delay(method string) (deliver func()) {
	late := make(chan func() error, 1)
	f.inject(method, func(send func() error) error {
		late <- send
		return errReset
	})
	return func() { _ = testutil.Receive(f.t, "the delayed request", late)() }
}

// refresh runs the refresh of f.s as if all tickets were due.
func (f *fixture) refresh() {
	due, _ := f.s.dueTickets(f.s.clock.Now().Add(longTicketTTL))
	f.s.refresh(f.t.Context(), due)
}

func (f *fixture) keys() int64 {
	return must(f.raw.Get(f.t.Context(), f.s.prefix, clientv3.WithPrefix()))(f.t).Count
}

func (f *fixture) entries(name string) []entry {
	return must(f.other.readQueue(f.t.Context(), name))(f.t).entries
}
