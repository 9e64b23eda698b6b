package promises

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

const defaultTTL = 30 * time.Second

// A site is an empty store, with the faults that it can have. A nil field is a fault that cannot occur.
type site struct {
	*testing.T
	mutexOnly bool // the store has no read-write locks and no semaphores
	noQueue   bool // it has no fair calls and no atomic records either

	open   opener
	linked func() (opener, stores.Link)
	erase  func()              // deletes all data, as the server's own tools do
	pause  func(time.Duration) // stops the servers, and returns when they run again

	// refusing returns a way to the store, and a function that makes it ask for retries for a while.
	refusing func() (opener, func(time.Duration))
}

// An opener returns a new client with default options.
type opener func() (*holdfast.Client, error)

func newSite(t *testing.T, d stores.Deployment) *site {
	at := func(d stores.Deployment) opener {
		return func() (*holdfast.Client, error) { return d.Open(t.Context(), nil) }
	}
	s := &site{T: t, open: at(d), mutexOnly: d.MutexOnly(t), noQueue: d.Store.Has(stores.Quorum)}
	s.pause = func(length time.Duration) { d.Pause(t, length) }
	s.linked = func() (opener, stores.Link) { d, link := d.Remote(t); return at(d), link }
	s.refusing = func() (opener, func(time.Duration)) { d, refuse := d.Refusing(t); return at(d), refuse }
	if d.Store.Can(stores.Erasure) {
		s.erase = func() { d.Erase(t) }
	}
	return s
}

// connect returns a client that is closed when the scenario ends.
func (s *site) connect(open opener) *holdfast.Client {
	s.Helper()
	c, err := open()
	servertest.Check(s, err)
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.Close(ctx) // A scenario may leave lost leases.
	})
	return c
}

func (s *site) client() *holdfast.Client { return s.connect(s.open) }

// remote returns a client with a link of its own.
func (s *site) remote() (*holdfast.Client, stores.Link) {
	open, l := s.link()
	return s.connect(open), l
}

func (s *site) link() (opener, stores.Link) {
	if s.linked == nil {
		exempt(s.T, "the store uses no network")
	}
	return s.linked()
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
