package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

const defaultMaxTTL = 5 * time.Minute

// Options configure a client. Nil means all defaults.
type Options struct {
	// MaxTTL is the longest TTL, extension or AtLeast of any lock, and the length of the
	// quarantine after a node restarts. All clients must use the same value. Defaults to 5
	// min.
	MaxTTL time.Duration
	// NoQuarantine lets a node vote immediately after a restart. Use it only with nodes
	// that never lose a write. Otherwise a lock can have two holders after a restart. For
	// the first start of a deployment, use [holdfast.Client.Init]. Defaults to false.
	NoQuarantine bool
	// Names identify the nodes in errors and findings, in the order of the stores.
	// Defaults to "node 1", "node 2" and so on.
	Names []string
	// DialTimeout is how much longer than Client.Timeout a node may take to connect in Ping
	// and other calls without a deadline. It does not configure the nodes. Defaults to 0.
	DialTimeout time.Duration
	// Client configures the client. Defaults to the zero holdfast.Options.
	Client holdfast.Options
}

// Store is one client's connection to a quorum. It implements driver.Store, Leaver,
// Initializer, ValueStore and WaitTracker. Most programs use [New] instead.
type Store struct {
	nodes   []*node
	options Options
	profile driver.Profile
	tokens  tokenSource
	monitor nodeMonitor

	notify func(driver.Event) // set by Attach, before any other method

	ctx    context.Context // parent of all requests; canceled by Close
	cancel context.CancelFunc

	tasks *task.Group // work in the background; its context ends when Close begins

	mu       sync.Mutex     // orders the additions of beginCall before the Wait in Close
	requests sync.WaitGroup // method calls and requests to nodes

	holds   holdTable
	waiters sync.Map // the *waiter of each waiting owner
}

var (
	_ driver.Store       = (*Store)(nil)
	_ driver.Leaver      = (*Store)(nil)
	_ driver.Initializer = (*Store)(nil)
)

// New returns a client that keeps locks on a majority of stores. Each store must
// implement driver.Proposer. Closing the client closes the
// stores, but not resources that the caller passed to them, such as Redis clients. New
// sends no requests. Open one client, share it, and close it when done.
func New(stores []driver.Store, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(stores, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &s.options.Client)
}

// NewStore is like [New] but returns the store, for callers that wrap it.
func NewStore(stores []driver.Store, o *Options) (*Store, error) {
	opts, err := o.withDefaults(len(stores))
	if err != nil {
		return nil, err
	}
	s := &Store{
		options: opts, tasks: task.NewGroup(), notify: func(driver.Event) {},
		holds: holdTable{byOwner: map[string]*dispatcher{}, sweepAt: minSweep},
	}
	s.tokens.clock = time.Now
	for i, x := range stores {
		v, ok := x.(voter)
		if !ok {
			return nil, lockerr.Invalid("%s cannot be a quorum node: the %s store does not support voting", opts.Names[i], x.Profile().Name)
		}
		values, _ := x.(driver.ValueStore)
		n := &node{voter: v, values: values, s: s, name: opts.Names[i]}
		n.unfit.Store(new(""))
		if keeper, ok := x.(lineKeeper); ok {
			n.board = keeper.LineBoard()
		}
		s.nodes = append(s.nodes, n)
	}
	s.profile = s.combineProfiles()
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.monitor.init(s)
	return s, nil
}

func (o *Options) withDefaults(nodes int) (Options, error) {
	r := *cmp.Or(o, &Options{})
	r.MaxTTL = cmp.Or(r.MaxTTL, defaultMaxTTL)
	switch {
	case nodes < 3:
		return r, lockerr.Invalid("a quorum needs at least 3 nodes, got %d; list 3 or 5 independent nodes", nodes)
	case nodes%2 == 0:
		return r, lockerr.Invalid("%d nodes tolerate no more failures than %d; use an odd number of nodes", nodes, nodes-1)
	case r.MaxTTL < time.Second:
		return r, lockerr.Invalid("Options.MaxTTL %v is too short; use at least 1s", r.MaxTTL)
	case r.Names != nil && len(r.Names) != nodes:
		return r, lockerr.Invalid("Options.Names has %d names for %d nodes; give one name per node", len(r.Names), nodes)
	}
	if r.Names == nil {
		for i := range nodes {
			r.Names = append(r.Names, fmt.Sprintf("node %d", i+1))
		}
	}
	return r, nil
}

// Attach implements driver.Store.
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.notify = notify
	for _, n := range s.nodes {
		n.Attach(info, func(e driver.Event) { s.handleEvent(n, e) })
	}
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile { return s.profile }

// combineProfiles derives the quorum's profile from those of the nodes. It keeps the
// strictest limits and the weaknesses that a healthy majority does not mask.
func (s *Store) combineProfiles() driver.Profile {
	p := driver.Profile{
		Name: "quorum", Place: s.nodes[0].Profile().Place, MaxTTL: s.options.MaxTTL, Unit: time.Microsecond, Clock: driver.SharedClock,
		Batches: true, Values: driver.OrderedValues, KindHint: "use another store, such as a single Redis server",
	}
	weak := map[driver.Weakness]bool{driver.TokenNeedsClock: true, driver.LosesOnRestart: s.options.NoQuarantine}
	for _, n := range s.nodes {
		x := n.Profile()
		p.Batches = p.Batches && x.Batches
		p.MinTTL, p.Unit = max(p.MinTTL, x.MinTTL), max(p.Unit, x.Unit)
		if x.MaxName > 0 && (p.MaxName == 0 || x.MaxName < p.MaxName) {
			p.MaxName = x.MaxName
		}
		if x.Clock != driver.SharedClock {
			p.Clock = x.Clock
		}
		p.Signals = p.Signals || x.Signals
		if n.values == nil || x.Values == driver.NoValues {
			p.Values = driver.NoValues
		}
		for _, w := range []driver.Weakness{driver.ClockStep, driver.LateDuplicates, driver.ForeignHasNoToken} {
			weak[w] = weak[w] || x.Has(w)
		}
	}
	for _, w := range []driver.Weakness{
		driver.LosesOnRestart, driver.ClockStep, driver.LateDuplicates, driver.TokenNeedsClock, driver.ForeignHasNoToken,
	} {
		if weak[w] {
			p.Weak = append(p.Weak, w)
		}
	}
	return p
}

// closeGrace bounds each of the waits in Close.
const closeGrace = 200 * time.Millisecond

// Close implements driver.Store.
func (s *Store) Close(ctx context.Context) error {
	s.mu.Lock()
	if s.isClosed() {
		s.mu.Unlock()
		return nil
	}
	s.tasks.Stop()
	s.mu.Unlock()
	done := task.Spawn(func() {
		s.tasks.Wait() // first, because they start requests
		s.requests.Wait()
	})
	task.AwaitBriefly(ctx, done, closeGrace)
	s.cancel()
	err := s.closeNodes(ctx)
	task.AwaitBriefly(ctx, done, closeGrace) // a caller-supplied client may block requests until their deadline
	return err
}

// closeNodes closes the nodes concurrently. A node that exceeds closeGrace does not
// cause an error, because its records of this client expire.
func (s *Store) closeNodes(ctx context.Context) error {
	graceCtx, cancel := context.WithTimeout(ctx, closeGrace)
	defer cancel()
	errs := make([]error, len(s.nodes))
	var all sync.WaitGroup
	for i, n := range s.nodes {
		all.Go(func() {
			if err := n.Close(graceCtx); err != nil && (graceCtx.Err() == nil || ctx.Err() != nil) {
				errs[i] = fmt.Errorf("%s: %w", n.name, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func (s *Store) isClosed() bool { return s.tasks.Stopped() }

// beginCall registers a call that Close waits for until endCall. Goroutines that the
// call starts must register separately.
func (s *Store) beginCall() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isClosed() {
		return driver.ErrClosed
	}
	s.requests.Add(1)
	return nil
}

func (s *Store) endCall() { s.requests.Done() }
