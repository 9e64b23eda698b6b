package promises

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const defaultTTL = scenario.DefaultTTL

// A site is an empty store, with the kinds of locks that it has.
type site struct {
	*scenario.Env
	mutexOnly bool // the store has no read-write locks and no semaphores
	noQueue   bool // it has no fair calls and no atomic records either
}

func newSite(t *testing.T, d stores.Deployment) *site {
	return &site{Env: scenario.New(t, d), mutexOnly: d.MutexOnly(t), noQueue: d.Store.Has(stores.Quorum)}
}

// client returns a client as a user opens it: with default options, and without a simulated network.
func (s *site) client() *holdfast.Client { return s.Deployment.Client(s, nil) }

// remote returns such a client with a link of its own.
func (s *site) remote() (*holdfast.Client, stores.Link) {
	d, link := s.Remote(s)
	return d.Client(s, nil), link
}

func (s *site) needQueue() {
	if s.noQueue {
		s.Skip("not applicable: the store has no fair calls, no latches and no runs")
	}
}

func (s *site) needKind(k driver.Kind) {
	if !s.Direct().Profile().Supports(k) {
		s.Skipf("not applicable: the store lacks the kind %v", k)
	}
}

// eachKind calls f concurrently for the store's kinds.
func (s *site) eachKind(f func(kind) error) {
	s.around(nil, func(k kind, _ func()) error { return f(k) })
}

// around is like eachKind, with one fault for all kinds. The function that f gets returns after
// the fault, which starts when all kinds are ready for it.
func (s *site) around(fault func(), f func(k kind, fault func()) error) {
	var ready, done sync.WaitGroup
	over := make(chan struct{})
	defer done.Wait()
	defer close(over)
	for _, k := range s.kinds() {
		ready.Add(1)
		arrive := sync.OnceFunc(ready.Done)
		done.Go(func() {
			defer arrive()
			if err := f(k, func() { arrive(); <-over }); err != nil {
				s.Errorf("%s: %v", k.name, err)
			}
		})
	}
	if ready.Wait(); fault != nil {
		fault()
	}
}

// within returns a context that ends after d, or with the scenario.
func (s *site) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(s.Context(), d)
	s.Cleanup(cancel)
	return ctx
}

// afterFailure returns the time until a failed client's hold or place ends, which is d unless a session decides that.
func (s *site) afterFailure(d time.Duration) time.Duration { return max(d, s.Bounds.Session) }
