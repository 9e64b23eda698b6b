//go:build soak && unix

package losses

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A call is a request for a lock. It is a try unless it has a time to wait.
type call struct {
	*holdfast.Client
	name      string
	ttl, wait time.Duration
}

// A kind makes a call for one kind of lock.
type kind func(context.Context, call) (*holdfast.Lease, error)

func mutex(ctx context.Context, c call) (*holdfast.Lease, error) {
	m := c.Mutex(c.name, &holdfast.MutexOptions{TTL: c.ttl, Wait: c.wait})
	return choose(c.wait > 0, m.Lock, m.TryLock)(ctx)
}

func fair(ctx context.Context, c call) (*holdfast.Lease, error) {
	m := c.Mutex(c.name, &holdfast.MutexOptions{TTL: c.ttl, Wait: c.wait, Fair: true})
	return choose(c.wait > 0, m.Lock, m.TryLock)(ctx)
}

func reader(ctx context.Context, c call) (*holdfast.Lease, error) {
	rw := c.RWMutex(c.name, &holdfast.RWMutexOptions{TTL: c.ttl, Wait: c.wait})
	return choose(c.wait > 0, rw.RLock, rw.TryRLock)(ctx)
}

func writer(ctx context.Context, c call) (*holdfast.Lease, error) {
	rw := c.RWMutex(c.name, &holdfast.RWMutexOptions{TTL: c.ttl, Wait: c.wait})
	return choose(c.wait > 0, rw.Lock, rw.TryLock)(ctx)
}

func downgraded(ctx context.Context, c call) (*holdfast.Lease, error) {
	l, err := writer(ctx, c)
	if err == nil {
		err = l.Downgrade(ctx)
	}
	return l, err
}

// permits takes n of three permits.
func permits(n int) kind {
	return func(ctx context.Context, c call) (*holdfast.Lease, error) {
		s := c.Semaphore(c.name, 3, &holdfast.SemaphoreOptions{TTL: c.ttl, Wait: c.wait})
		return choose(c.wait > 0, s.Acquire, s.TryAcquire)(ctx, n)
	}
}

func leader(ctx context.Context, c call) (*holdfast.Lease, error) {
	e := c.Election(c.name, &holdfast.ElectionOptions{TTL: c.ttl, Wait: c.wait})
	return choose(c.wait > 0, e.Campaign, e.TryCampaign)(ctx, "value")
}

// A pair is a holder and a rival that must not work at once.
type pair struct {
	name          string
	holder, rival kind
}

// allPairs returns a pair for each kind of lock in the site's layout. The first is an election.
func (s *site) allPairs() []pair {
	pairs := []pair{{"leader", leader, leader}, {"mutex", mutex, fair}, {"permits", permits(2), permits(2)}}
	if s.stringLayout {
		return pairs
	}
	return append(pairs, pair{"reader", reader, writer}, pair{"writer", writer, reader}, pair{"downgraded", downgraded, writer})
}

// A contest is a pair at work.
type contest struct {
	pair
	lease *holdfast.Lease
	done  chan struct{} // closed after the holder's Unlock

	mu               sync.Mutex
	cause, unlockErr error // cause is nil if the lease lasted
	stopped, entered time.Time
	refusal          error // of the latest try
}

// A rig has a holder and a rival for each pair, on names of their own. One fault thus tests all
// kinds of lock.
type rig struct {
	*site
	pairs     []pair
	ttl       time.Duration // zero for the default
	stopping  time.Duration // how long a holder works on after its lease has ended
	freeAfter time.Duration // how long after a holder has stopped its lock may be refused
	rivalURL  string
	newHolder func() *holdfast.Client

	holders  []*holdfast.Client // see connect
	contests []*contest
	finish   chan struct{} // closed to end the holders' work
	rival    *holdfast.Client
	wg       sync.WaitGroup
}

func newRig(s *site) *rig {
	url := s.url(s.base)
	r := &rig{site: s, pairs: s.allPairs(), stopping: 2 * pause, freeAfter: 2 * time.Second, rivalURL: url, finish: make(chan struct{})}
	r.newHolder = func() *holdfast.Client { return s.client() }
	s.Cleanup(r.wg.Wait)
	return r
}

// A trial is a test with a rig.
type trial struct {
	name   string
	deploy func(*site)
	run    func(*rig)
}

// runTrials runs each trial and each variant at least once.
func runTrials(t *testing.T, trials []trial) {
	t.Parallel()
	type combination struct {
		trial
		variant
	}
	var all []combination
	for _, x := range trials {
		for _, v := range variants {
			all = append(all, combination{x, v})
		}
	}
	for _, c := range sample.Cover(t.Name(), all, func(c combination) string { return c.name }, combination.String) {
		t.Run(c.name+"/"+c.String(), func(t *testing.T) { c.run(newRig(newSite(t, c.variant, c.deploy))) })
	}
}

func (s *site) take(k kind, c call) *holdfast.Lease {
	s.Helper()
	l, err := k(s.Context(), c)
	servertest.Check(s, err)
	return l
}

// use makes a client write what any use of the site leaves behind.
func (s *site) use(c *holdfast.Client) {
	s.Helper()
	servertest.Check(s, s.take(mutex, call{Client: c, name: s.name("used")}).Unlock())
}

// connect opens a client for each holder.
func (r *rig) connect() {
	for range r.pairs {
		c := r.newHolder()
		r.use(c)
		r.holders = append(r.holders, c)
	}
}

// hold starts the holders, each with a new client.
func (r *rig) hold() {
	for _, p := range r.pairs {
		p.name = r.name(p.name)
		r.employ(p, r.take(p.holder, call{Client: r.newHolder(), name: p.name, ttl: r.ttl}))
	}
}

// holdIfGranted starts those holders of connect whose calls succeed. The others must find the
// store unavailable.
func (r *rig) holdIfGranted() {
	leases := make([]*holdfast.Lease, len(r.pairs))
	var wg sync.WaitGroup
	for i, p := range r.pairs {
		wg.Go(func() {
			l, err := p.holder(r.Context(), call{Client: r.holders[i], name: p.name, ttl: r.ttl})
			if leases[i] = l; err != nil && !errors.Is(err, holdfast.ErrUnavailable) {
				r.Errorf("%s: %v, want a lease or ErrUnavailable", p.name, err)
			}
		})
	}
	wg.Wait()
	for i, l := range leases {
		if l != nil {
			r.employ(r.pairs[i], l)
		}
	}
}

func (r *rig) employ(p pair, l *holdfast.Lease) {
	c := &contest{pair: p, lease: l, done: make(chan struct{})}
	r.contests = append(r.contests, c)
	r.wg.Go(func() { r.work(c) })
}

func (r *rig) work(c *contest) {
	defer close(c.done)
	var cause error
	select {
	case <-r.finish:
	case <-c.lease.Context().Done():
		cause = context.Cause(c.lease.Context())
		sleep(r.Context(), r.stopping)
	}
	c.update(func() { c.cause, c.stopped = cause, time.Now() })
	err := c.lease.Unlock()
	c.update(func() { c.unlockErr = err })
}

func (c *contest) update(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *contest) hasEntered() (entered bool) {
	c.update(func() { entered = !c.entered.IsZero() })
	return entered
}

// challenge starts the rivals, which try five times a second until they get their locks.
func (r *rig) challenge() {
	if r.veteran {
		r.rival = r.open(r.rivalURL)
		r.use(r.rival)
	}
	r.wg.Go(func() {
		for r.tryNow(); sleep(r.Context(), 200*time.Millisecond); {
			r.tryNow()
		}
	})
}

// tryNow starts a try of each rival, even if earlier ones are still waiting for a reply.
func (r *rig) tryNow() {
	r.wg.Go(func() {
		client, err := r.rival, error(nil)
		if client == nil {
			if client, err = holdfast.Open(r.Context(), r.rivalURL, nil); err == nil {
				defer client.Close(r.Context())
			}
		}
		var wg sync.WaitGroup
		for _, c := range r.contests {
			if err != nil {
				c.update(func() { c.refusal = err })
			} else if !c.hasEntered() {
				wg.Go(func() { r.enter(c, call{Client: client, name: c.name}) })
			}
		}
		wg.Wait()
	})
}

func (r *rig) enter(c *contest, request call) {
	l, err := c.rival(r.Context(), request)
	if err != nil {
		c.update(func() { c.refusal = err })
		return
	}
	c.update(func() { c.entered = cmp.Or(c.entered, time.Now()) })
	_ = l.Unlock() // A fault may have taken this lock too.
}

// begin starts the holders and the rivals, and returns when the holds are old enough for their
// clients to listen for a flush.
func (r *rig) begin() {
	r.hold()
	r.challenge()
	time.Sleep(1500 * time.Millisecond)
}

func (r *rig) names() (names []string) {
	for _, c := range r.contests {
		names = append(names, c.name)
	}
	return names
}

func (r *rig) awaitLeasesEnded() {
	for _, c := range r.contests {
		testutil.Receive(r, "the end of the lease of "+c.name, c.lease.Context().Done())
	}
}

// awaitRenewal waits until each holder's next renewal is confirmed.
func (r *rig) awaitRenewal() {
	var deadlines []time.Time
	for _, c := range r.contests {
		deadlines = append(deadlines, c.lease.Deadline())
	}
	for i, c := range r.contests {
		testutil.Eventually(r, c.name+" is renewed", func() bool { return c.lease.Deadline().After(deadlines[i]) })
	}
}

func (s *site) awaitWaiters(c *holdfast.Client, name string, n int) {
	testutil.Eventually(s, "the calls wait for "+name, func() bool {
		waiters, _ := c.Waiters(s.Context(), name)
		return len(waiters) >= n
	})
}

// wantNoOverlap waits for the holders to stop, and checks that each rival enters soon afterwards.
func (r *rig) wantNoOverlap() {
	r.Helper()
	for _, c := range r.contests {
		testutil.Receive(r, "the holder of "+c.name+" to stop", c.done)
	}
	var longest time.Duration
	for _, c := range r.contests {
		for !c.hasEntered() && time.Since(c.stopped) < r.freeAfter {
			time.Sleep(20 * time.Millisecond)
		}
		c.update(func() {
			switch gap := c.entered.Sub(c.stopped); {
			case c.entered.IsZero() || gap > r.freeAfter:
				r.Errorf("%s: not free %v after the holder stopped; Unlock: %v; latest refusal: %v", c.name, r.freeAfter, c.unlockErr, c.refusal)
			case gap < 0:
				r.Errorf("%s: two holders for %v; the lease ended with: %v", c.name, -gap.Round(time.Millisecond), c.cause)
			default:
				longest = max(longest, gap)
			}
		})
	}
	if !r.Failed() {
		r.Logf("all locks were free %v after their holders had stopped", longest.Round(time.Millisecond))
	}
}

// wantLost is like wantNoOverlap, and checks that the holders were told of a loss.
func (r *rig) wantLost() {
	r.Helper()
	r.wantNoOverlap()
	for _, c := range r.contests {
		if !errors.Is(c.cause, holdfast.ErrLost) {
			r.Errorf("%s: the lease ended with %v, want ErrLost", c.name, c.cause)
		}
	}
}

// wantKept checks that the store still has each lock, and then lets the holders finish.
func (r *rig) wantKept() {
	r.Helper()
	for _, c := range r.contests {
		if err := c.lease.Extend(r.Context(), time.Minute); err != nil {
			r.Errorf("%s: Extend: %v", c.name, err)
		}
	}
	close(r.finish)
	r.wantNoOverlap()
	for _, c := range r.contests {
		if c.cause != nil || c.unlockErr != nil {
			r.Errorf("%s: the lease ended with %v, and Unlock returned %v", c.name, c.cause, c.unlockErr)
		}
	}
}

// sleep reports whether d passes before ctx ends.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
