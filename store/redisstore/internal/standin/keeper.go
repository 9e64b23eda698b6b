// Package standin keeps a lock for its holder after the server has lost the hold.
//
// Only the holder knows of a lost hold, and it needs time to stop its work. So a server that may have
// lost data grants nothing for a moment; see [transport.Life]. In that time, each client looks for its
// holds. For one that is gone it places a stand-in: an ordinary hold of the same kind, which lasts
// until the lease is unlocked or would have expired.
//
// The lease still ends, because nothing proves that nobody came between. The stand-in has an owner
// ID of its own, so that no renewal, release or handle takes it for the hold.
//
// A hold that goes missing within one life gets no stand-in. Somebody has removed it on purpose, or
// the server has evicted it and keeps its shadow.
package standin

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// retryDelay lets a holder find a restarted server early in its pause.
const retryDelay = 250 * time.Millisecond

// A Hold is a hold that has not been released.
type Hold struct {
	driver.Hold // without a TTL

	Permits, Capacity int
	Granted, Until    time.Time // the hold does not expire before Until
	State             *State
}

// A Server is the store, as far as a Keeper needs it.
type Server interface {
	// Locate returns the node of a lock without a request.
	Locate(ctx context.Context, name string) (*transport.Node, error)

	// Relocate brings the results of Locate up to date.
	Relocate(ctx context.Context)

	// CheckLife is like transport.Transport.CheckLife, for the node of a lock.
	CheckLife(ctx context.Context, n *transport.Node, name string, force bool) (*transport.Life, error)

	// Renew is that of driver.Store.
	Renew(ctx context.Context, holds []driver.Hold, done func(int, driver.Validity, error))

	// Place requests the stand-in r for the hold of owner lost. It returns nil if the server has
	// answered, whether or not there was room.
	Place(ctx context.Context, n *transport.Node, l *transport.Life, r driver.Request, lost string) error
}

// Config configures a Keeper.
type Config struct {
	Server     Server
	Subscriber Subscriber
	Tasks      *task.Group
	Holds      func() []Hold     // returns the client's holds whose State has a life
	OnLost     func(driver.Hold) // called for a hold that the server has lost; it must not block
}

// A Keeper watches the servers on which a client has holds, and places their stand-ins.
type Keeper struct {
	config    Config
	listeners listeners // used only by the goroutine of run

	granting   atomic.Int32 // see BeginGrant
	unanswered atomic.Bool  // a call has come while granting was not 0

	mu       sync.Mutex // guards the fields below
	running  bool
	due      bool                     // another round is needed
	called   bool                     // another client has found a new life since the last round
	retrying bool                     // a timer will call Check
	busy     map[*transport.Node]bool // the nodes that are being tended
	forced   map[*transport.Node]bool // the nodes that must be asked for their life
}

// New returns a Keeper. It starts nothing by itself.
func New(config Config) *Keeper {
	k := &Keeper{config: config, busy: make(map[*transport.Node]bool), forced: make(map[*transport.Node]bool)}
	k.listeners = listeners{subscriber: config.Subscriber, onCall: func() { k.start(true) }}
	return k
}

// Check looks after all holds in the background. It sends a request to each server that has not replied
// for a second. It must be called about that often while there are holds, and once after the last.
func (k *Keeper) Check() { k.start(false) }

// BeginGrant must precede a request that may grant a lock. The client keeps listening until EndGrant,
// because it may already hold a lock that it does not know of.
func (k *Keeper) BeginGrant() { k.granting.Add(1) }

// EndGrant undoes BeginGrant, once Config.Holds has any hold that the request has granted.
func (k *Keeper) EndGrant() {
	if k.granting.Add(-1) == 0 && k.unanswered.Load() && k.unanswered.Swap(false) {
		k.start(true)
	}
}

// Missing records that a request has not found the hold with the given state. If it has found a
// shadow, the hold still needs a stand-in in any later life.
func (k *Keeper) Missing(s *State, shadowed bool) {
	if s.Life() != nil && !s.hasStandIn() && (shadowed || !s.missing.Swap(true)) {
		k.Check()
	}
}

// HeldLife implements transport.Config.HeldLife.
func (k *Keeper) HeldLife(n *transport.Node) string {
	for _, h := range k.config.Holds() {
		l := h.State.Life()
		if at, err := k.config.Server.Locate(k.config.Tasks.Context(), h.Name); l != nil && err == nil && at == n {
			return l.ID
		}
	}
	return ""
}

func (k *Keeper) start(called bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.due, k.called = true, k.called || called
	if !k.running {
		k.running = k.config.Tasks.Go(k.run)
	}
}

func (k *Keeper) run() {
	for {
		k.mu.Lock()
		due, called := k.due, k.called
		k.running, k.due, k.called = due, false, false
		k.mu.Unlock()
		if !due {
			return
		}
		k.round(called)
	}
}

// round tends each node in a goroutine, so that an unresponsive one does not delay the others.
func (k *Keeper) round(called bool) {
	answers := called
	if called {
		k.unanswered.Store(true)
		answers = k.granting.Load() == 0 && k.unanswered.Swap(false)
	}
	holds := k.config.Holds()
	k.listeners.update(holds, answers)
	byNode := make(map[*transport.Node][]Hold)
	for _, h := range holds {
		if n, err := k.config.Server.Locate(k.config.Tasks.Context(), h.Name); err == nil {
			byNode[n] = append(byNode[n], h)
		} else if !lockerr.IsPermanent(err) { // as in a cluster's failover
			k.retryLater()
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for n, holds := range byNode {
		force := called || k.forced[n]
		if k.busy[n] {
			k.forced[n] = force
			continue
		}
		k.busy[n] = true
		delete(k.forced, n)
		k.config.Tasks.Go(func() { k.tendOrRetry(n, holds, force) })
	}
}

// tendOrRetry calls tend. If that is slow, another attempt starts beside it: a dead server and a slow one
// look alike, but only a new connection reaches a dead server's successor.
func (k *Keeper) tendOrRetry(n *transport.Node, holds []Hold, force bool) {
	ctx, cancel := context.WithTimeout(transport.Urgent(k.config.Tasks.Context()), max(task.Timeout, 4*n.Patience()))
	defer cancel()
	overdue := time.AfterFunc(2*n.Patience(), func() {
		k.finish(n)
		k.config.Server.Relocate(ctx)
		k.Check()
	})
	err := k.tend(ctx, n, holds, force)
	if !overdue.Stop() {
		return
	}
	if again := k.finish(n); again {
		k.Check()
	} else if err != nil && !lockerr.IsPermanent(err) {
		k.retryLater()
	}
}

// finish lets the next round tend n, and reports whether one is needed.
func (k *Keeper) finish(n *transport.Node) (again bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.busy, n)
	return k.forced[n]
}

func (k *Keeper) retryLater() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.retrying {
		return
	}
	k.retrying = true
	time.AfterFunc(task.Jitter(retryDelay), func() {
		k.mu.Lock()
		k.retrying = false
		k.mu.Unlock()
		k.Check()
	})
}

// tend checks the life of n, and restores the holds that were last seen in another.
func (k *Keeper) tend(ctx context.Context, n *transport.Node, holds []Hold, force bool) error {
	missing := make([]bool, len(holds))
	for i, h := range holds {
		missing[i] = h.State.missing.Load()
		force = force || missing[i]
	}
	life, err := k.config.Server.CheckLife(ctx, n, holds[0].Name, force)
	if err != nil {
		return err
	}
	var doubtful []Hold
	for i, h := range holds {
		switch seen := h.State.Life(); {
		case seen == nil:
		case seen.ID != life.ID:
			doubtful = append(doubtful, h)
		case missing[i] && !h.State.hasStandIn():
			h.State.Retire()
		}
	}
	return k.restore(ctx, n, life, doubtful)
}

// maxPlacing limits the stand-ins in flight. They share script calls.
const maxPlacing = 256

// restore renews holds up to the expiry that was confirmed before, because a snapshot or a replica
// may lack their renewals. It places the stand-ins of those that are gone.
func (k *Keeper) restore(ctx context.Context, n *transport.Node, life *transport.Life, holds []Hold) error {
	renewals := make([]driver.Hold, len(holds))
	for i, h := range holds {
		renewals[i] = h.Hold
		renewals[i].Token, renewals[i].TTL = 0, max(time.Until(h.Until), 0)
	}
	errs := make([]error, len(holds))
	if len(holds) > 0 {
		k.config.Server.Renew(ctx, renewals, func(i int, _ driver.Validity, err error) { errs[i] = err })
	}
	var wg sync.WaitGroup
	placing := make(chan struct{}, maxPlacing)
	for i, h := range holds {
		switch {
		case errs[i] == nil, errors.Is(errs[i], driver.ErrRevoked):
			errs[i] = nil
			h.State.seenIn(life)
		case errors.Is(errs[i], driver.ErrGone):
			k.config.OnLost(h.Hold)
			placing <- struct{}{}
			wg.Go(func() {
				defer func() { <-placing }()
				errs[i] = k.place(ctx, n, life, h)
			})
		}
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (k *Keeper) place(ctx context.Context, n *transport.Node, life *transport.Life, h Hold) error {
	attempt := request{time.Now().Add(2 * n.Patience()), make(chan struct{})}
	r := driver.Request{
		Name: h.Name, Kind: h.Kind, TTL: time.Until(h.Until), NotAfter: attempt.notAfter,
		Floor: h.Token, Permits: h.Permits, Capacity: h.Capacity,
	}
	if r.TTL <= 0 {
		return nil
	}
	if r.Owner = h.State.begin(h.Owner, attempt); r.Owner == "" {
		return nil
	}
	err := k.config.Server.Place(ctx, n, life, r, h.Owner)
	if !errors.Is(err, driver.ErrUnknown) {
		close(attempt.answered)
	}
	if err == nil {
		h.State.seenIn(life)
	}
	return err
}
