package interop

import (
	"encoding/json"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
)

const (
	leaseName = "controller.example.com"
	leaseTTL  = 4 * time.Second
)

// electorTimes are LeaseDuration, RenewDeadline and RetryPeriod.
type electorTimes [3]time.Duration

var (
	eagerElector  = electorTimes{leaseTTL, 3 * time.Second, 50 * time.Millisecond}
	usualElector  = electorTimes{15 * time.Second, 10 * time.Second, 2 * time.Second}
	sleepyElector = electorTimes{3 * time.Hour, 2 * time.Hour, time.Hour} // does not notice that it was deposed
)

// A sharedLease is the Lease leaseName in a new namespace.
type sharedLease struct {
	t         *testing.T
	server    *k8stest.Server
	namespace string
}

func newSharedLease(t *testing.T) *sharedLease {
	clientGoDriver(t) // The first build must not compete with a test's timing.
	t.Parallel()
	s := k8stest.Shared(t)
	return &sharedLease{t, s, s.Namespace(t)}
}

func (s *sharedLease) check(err error) {
	s.t.Helper()
	servertest.Check(s.t, err)
}

func (s *sharedLease) request(method, body string) string {
	return s.server.Do(s.t, method, k8stest.Leases(s.namespace)+"/"+leaseName, body)
}

func (s *sharedLease) read() string { return s.request(http.MethodGet, "") }

type leaseSpec struct {
	AcquireTime, RenewTime string
	LeaseDurationSeconds   int
}

func (s *sharedLease) spec() leaseSpec {
	var l struct{ Spec leaseSpec }
	s.check(json.Unmarshal([]byte(s.read()), &l))
	return l.Spec
}

// client returns a new client, which has observed nothing.
func (s *sharedLease) client() *holdfast.Client {
	c, err := holdfast.Open(s.t.Context(), s.server.URLFor(s.namespace, s.server.AdminKubeconfig()), nil)
	s.check(err)
	s.t.Cleanup(func() { c.Close(s.t.Context()) }) // canceled by then, so Close does not wait for leases
	return c
}

func (s *sharedLease) lock(o holdfast.MutexOptions) *holdfast.Lease {
	s.t.Helper()
	o.Wait = testutil.Timeout
	l, err := s.client().Mutex(leaseName, &o).Lock(s.t.Context())
	s.check(err)
	return l
}

// free reports whether a new client gets the lock at once.
func (s *sharedLease) free() bool {
	s.t.Helper()
	c := s.client()
	defer c.Close(s.t.Context())
	l, err := c.Mutex(leaseName, nil).TryLock(s.t.Context())
	if !errors.Is(err, holdfast.ErrHeld) {
		s.check(err)
		s.check(l.Unlock())
	}
	return err == nil
}

func (s *sharedLease) revoke(o *holdfast.RevokeOptions) {
	c := s.client()
	h, err := c.Holder(s.t.Context(), leaseName)
	s.check(err)
	s.check(c.Revoke(s.t.Context(), h, o))
}

type elector struct {
	*Driver
	elected <-chan Reply
}

// elector starts a process that campaigns for the Lease.
func (s *sharedLease) elector(times electorTimes) *elector {
	p := &Peer{Name: "client-go", Build: clientGoDriver, Args: []string{s.namespace, times[0].String(), times[1].String(), times[2].String()}}
	e := &elector{Driver: p.Start(s.t, s.server.AdminKubeconfig())}
	e.campaign()
	return e
}

func (e *elector) campaign()   { e.elected = e.Send(Request{Op: "lock", Name: leaseName}) }
func (e *elector) leads() bool { return e.Must(Request{Op: "isheld"}).Acquired() }
func (e *elector) resign()     { e.Must(Request{Op: "unlock"}) }

// await returns the time at which the elector began to lead.
func (e *elector) await() time.Time {
	e.tb.Helper()
	r := e.Await(e.elected)
	servertest.Check(e.tb, r.Err())
	return time.UnixMilli(r.At)
}
