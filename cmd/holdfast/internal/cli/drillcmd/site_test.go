package drillcmd

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A site is a store in virtual time, with a link to each of a drill's clients.
type site struct {
	*testing.T
	server *memstore.Server

	mu    sync.Mutex
	store func() driver.Store // for the next client
	fault func(*drivertest.Faulty)
	links []*drivertest.Faulty

	connect func(context.Context) error // if set, the next client calls it first
}

func inSite(t *testing.T, f func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{T: t, server: memstore.NewServer()}
		s.store = s.server.Store
		f(s)
	})
}

func (s *site) dial(ctx context.Context, o holdfast.Options) (*holdfast.Client, error) {
	s.mu.Lock()
	connect := s.connect
	s.mu.Unlock()
	if connect != nil {
		if err := connect(ctx); err != nil {
			return nil, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	link := drivertest.NewFaulty(s.store())
	if s.fault != nil {
		s.fault(link)
	}
	s.links = append(s.links, link)
	return holdfast.New(link, &o)
}

func (s *site) route(store func() driver.Store) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.store = store
}

// delayConnecting makes each new client wait for d, and then fail with err unless that is nil.
func (s *site) delayConnecting(d time.Duration, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.connect = func(ctx context.Context) error {
		backoff.Sleep(ctx, d)
		return cmp.Or(ctx.Err(), err)
	}
}

// cut makes all requests fail with err, or hang if that is nil, until the result is called.
func (s *site) cut(err error) (heal func()) {
	set := func(fault, now func(*drivertest.Faulty)) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.fault = fault
		for _, link := range s.links {
			now(link)
		}
	}
	partition := func(link *drivertest.Faulty) { link.Partition(err) }
	set(partition, partition)
	return func() { set(nil, (*drivertest.Faulty).Heal) }
}

func (s *site) outage(err error, d time.Duration) {
	defer s.cut(err)()
	time.Sleep(d)
}

func (s *site) start(ttl time.Duration) *workload {
	s.Helper()
	w, err := startWorkload(s.Context(), "drill", ttl, s.dial)
	if err != nil {
		s.Fatal(err)
	}
	return w
}

// drill lets operate run once the renewals have spread, and ends as the command does.
func (s *site) drill(ttl time.Duration, operate func()) outcome {
	s.Helper()
	w := s.start(ttl)
	time.Sleep(ttl/3 + 30*time.Millisecond)
	operate()
	w.ledger.noteEnd()
	for end := time.Now().Add(w.plan.settleLimit()); !w.ledger.isSettled() && time.Now().Before(end); {
		time.Sleep(tick)
	}
	r, events := w.finish()
	return outcome{s.T, r, events}
}

type outcome struct {
	t *testing.T
	result
	events []event
}

func (o outcome) want(severity holdfast.Severity, words ...string) {
	o.t.Helper()
	text := strings.Join(strings.Fields(o.text()), " ")
	missing := slices.DeleteFunc(words, func(w string) bool { return strings.Contains(text, w) })
	if o.severity() != severity || len(missing) > 0 {
		o.t.Errorf("the result is %v, want %v; it lacks %q:\n%s", o.severity(), severity, missing, o.text())
	}
}

func (o outcome) wantNo(words string) {
	o.t.Helper()
	if strings.Contains(strings.Join(o.advice(), " "), words) {
		o.t.Errorf("the result says %q:\n%s", words, o.text())
	}
}

func (o outcome) count(kind string) (n int) {
	for _, e := range o.events {
		if e.Event == kind {
			n++
		}
	}
	return n
}
