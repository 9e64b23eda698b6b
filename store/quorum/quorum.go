// Package quorum keeps locks on a majority of independent stores, so that the
// loss of a minority of them loses no lock and stops nobody. It is Redlock, as
// the Redis documentation describes it, with fencing tokens that only grow and
// with nodes that do not vote while they may have forgotten a vote.
//
//	locks, err := quorum.New([]driver.Store{a, b, c}, nil)
//
// The stores must be independent: no one's data may be a copy of another's, and
// no single fault should stop a majority. An odd number of them is needed, three
// or more.
//
// # What it promises
//
// While a minority of the nodes is dead, stopped, cut off or restarting, locks are
// granted, kept and freed, and no two holders hold a name at once. Each grant has
// a greater token than those that had returned before it was asked for. Nobody
// waits for a slow node while a majority is fast.
//
// # What it costs
//
// A node that restarts does not vote for a while: for [Options].MaxTTL, which also
// bounds how long a lock can be held without a renewal. That holds for the first
// start of a deployment too.
//
// # What it does not promise
//
// Nodes expire holds by their own clocks. Steps of the clocks of a majority, or a
// holder that is stopped past its deadline, can let a second one in: let the
// resource check the token. docs/stores/redlock.md tells when a quorum is worth it, and
// when one server is the better choice.
//
// There are no semaphores on a quorum, and no read-write locks: majorities of
// different groups of holders overlap in nodes, but do not add up to one count.
package quorum

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// defaultMaxTTL is as long as a node stays away after a restart.
const defaultMaxTTL = 5 * time.Minute

// Options configure a client. Nil means all defaults.
type Options struct {
	// MaxTTL is the longest TTL, extension or AtLeast of any lock, and the time
	// for which a node that restarted does not vote. All clients must use the same.
	// Defaults to 5 min.
	MaxTTL time.Duration
	// NoQuarantine lets a node vote as soon as it is back. It is for nodes that
	// never lose a write, and for the first start of a deployment, when no lock can
	// be held yet. Elsewhere two holders can hold a lock after a restart. Defaults
	// to the quarantine.
	NoQuarantine bool
	// Names are what errors and findings call the nodes, in the order of the
	// stores. Defaults to "node 1" and so on.
	Names []string
	// Client configures the client. Defaults to the defaults there.
	Client holdfast.Options
}

// Store is one client's view of a quorum. It implements driver.Store, Host,
// Pinger, Inspector and Breaker. Use New or Open for a client.
type Store struct {
	nodes   []*node
	options Options
	profile driver.Profile
	tokens  tokens
	keeper  keeper

	notify func(driver.Event) // set by Attach, before any other method

	life   context.Context // governs all requests; ends with Close
	end    context.CancelFunc
	closed chan struct{} // closed when Close begins

	mu       sync.Mutex     // orders Add before the Wait of Close
	requests sync.WaitGroup // calls, messages and their answers
	chores   sync.WaitGroup // goroutines that look after nodes

	granted register
}

var (
	_ driver.Store     = (*Store)(nil)
	_ driver.Host      = (*Store)(nil)
	_ driver.Leaver    = (*Store)(nil)
	_ driver.Pinger    = (*Store)(nil)
	_ driver.Inspector = (*Store)(nil)
	_ driver.Breaker   = (*Store)(nil)
	_ driver.Doctor    = (*Store)(nil)
)

// New returns a client for locks on a majority of stores, each of which must be a
// driver.Proposer, Inspector and Breaker. The stores belong to it from now on and
// are closed with it; what they were made from stays the caller's. It sends
// nothing.
func New(stores []driver.Store, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(stores, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &s.options.Client)
}

// NewStore is New for those who compose stores.
func NewStore(stores []driver.Store, o *Options) (*Store, error) {
	opts, err := o.withDefaults(len(stores))
	if err != nil {
		return nil, err
	}
	s := &Store{
		options: opts, notify: func(driver.Event) {}, closed: make(chan struct{}),
		granted: register{errands: map[string]*errand{}, sweepAt: minSweep},
	}
	s.tokens.clock = time.Now
	for i, x := range stores {
		v, ok := x.(voter)
		if !ok {
			return nil, invalid("%s cannot be a node of a quorum: a %s store does not vote for a given token", opts.Names[i], x.Profile().Name)
		}
		s.nodes = append(s.nodes, &node{voter: v, s: s, name: opts.Names[i]})
	}
	s.profile = s.describe()
	s.life, s.end = context.WithCancel(context.Background())
	s.keeper.init(s)
	return s, nil
}

func (o *Options) withDefaults(nodes int) (Options, error) {
	var r Options
	if o != nil {
		r = *o
	}
	if r.MaxTTL == 0 {
		r.MaxTTL = defaultMaxTTL
	}
	switch {
	case nodes == 1:
		return r, invalid("one node is no quorum: give 3 or more, or use the one store by itself")
	case nodes < 3:
		return r, invalid("a quorum of %d nodes survives the loss of none: give 3 or more", nodes)
	case nodes%2 == 0:
		return r, invalid("%d nodes survive the loss of no more than %d do: leave one out or add one", nodes, nodes-1)
	case r.MaxTTL < time.Second:
		return r, invalid("max ttl %v is too short: give at least 1s", r.MaxTTL)
	case r.Names != nil && len(r.Names) != nodes:
		return r, invalid("%d names for %d nodes: name each or none", len(r.Names), nodes)
	}
	if r.Names == nil {
		for i := range nodes {
			r.Names = append(r.Names, fmt.Sprintf("node %d", i+1))
		}
	}
	return r, nil
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{holdfast.ErrInvalid}, args...)...)
}

// Attach implements driver.Host.
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.notify = notify
	for _, n := range s.nodes {
		if h, ok := n.voter.(driver.Host); ok {
			h.Attach(info, func(e driver.Event) { s.told(n, e) })
		}
	}
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile { return s.profile }

// describe makes the profile of the whole from those of the nodes: the strictest
// of their limits, and the weaknesses that a majority of sound nodes does not
// make up for.
func (s *Store) describe() driver.Profile {
	p := driver.Profile{Name: "quorum", MaxTTL: s.options.MaxTTL, Unit: time.Microsecond, Clock: driver.SharedClock}
	weak := map[driver.Weakness]bool{driver.TokenNeedsClock: true, driver.LosesOnRestart: s.options.NoQuarantine}
	for _, n := range s.nodes {
		x := n.Profile()
		p.MinTTL, p.Unit = max(p.MinTTL, x.MinTTL), max(p.Unit, x.Unit)
		if x.MaxName > 0 && (p.MaxName == 0 || x.MaxName < p.MaxName) {
			p.MaxName = x.MaxName
		}
		if x.Clock != driver.SharedClock {
			p.Clock = x.Clock
		}
		p.Signals = p.Signals || x.Signals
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

// partingTime is how long Close lets requests that are on their way arrive.
const partingTime = 200 * time.Millisecond

// Close implements driver.Store.
func (s *Store) Close(ctx context.Context) error {
	s.mu.Lock()
	if s.isClosed() {
		s.mu.Unlock()
		return nil
	}
	close(s.closed)
	s.mu.Unlock()
	over := make(chan struct{})
	go func() {
		s.requests.Wait()
		s.chores.Wait()
		close(over)
	}()
	await(ctx, over)
	s.end()
	err := s.closeNodes(ctx)
	await(ctx, over) // a client that the user brought may hang on to requests until their deadline
	return err
}

// await gives what is under way a moment to end.
func await(ctx context.Context, over <-chan struct{}) {
	ctx, cancel := context.WithTimeout(ctx, partingTime)
	defer cancel()
	select {
	case <-over:
	case <-ctx.Done():
	}
}

// closeNodes closes all nodes at once. One that does not answer has a moment: what
// it keeps of this client ends by itself.
func (s *Store) closeNodes(ctx context.Context) error {
	brief, cancel := context.WithTimeout(ctx, partingTime)
	defer cancel()
	errs := make([]error, len(s.nodes))
	var all sync.WaitGroup
	for i, n := range s.nodes {
		all.Go(func() {
			if err := n.Close(brief); err != nil && (brief.Err() == nil || ctx.Err() != nil) {
				errs[i] = fmt.Errorf("%s: %w", n.name, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func (s *Store) isClosed() bool {
	select {
	case <-s.closed:
		return true
	default:
		return false
	}
}

// enter counts a call among those that Close waits for, until leave. Whatever
// it starts in turn is counted by itself.
func (s *Store) enter() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isClosed() {
		return driver.ErrClosed
	}
	s.requests.Add(1)
	return nil
}

func (s *Store) leave() { s.requests.Done() }

// look starts a goroutine that looks after nodes until s.closed, unless that has
// happened.
func (s *Store) look(f func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isClosed() {
		return false
	}
	s.chores.Go(f)
	return true
}
