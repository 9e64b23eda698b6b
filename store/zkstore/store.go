package zkstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

// Store is a [driver.Store] for ZooKeeper. Most programs use [New] or [Open] instead.
type Store struct {
	config
	profile driver.Profile // a copy for Try, because Profile allocates
	clock   clock.Clock
	info    driver.ClientInfo
	record  []byte // info, as stored in a ticket
	notify  func(driver.Event)
	pace    func(attempts int)

	tasks   *task.Group // Close holds mu while it stops the group
	parents parentCache
	next    atomic.Pointer[Store] // see overflow

	markerSweeper, valueSweeper sweeper

	use        callCount
	lastServer atomic.Pointer[string] // of the latest unused session, or nil
	cannotList atomic.Bool            // the servers lack the request for a session's nodes

	mu      sync.Mutex
	conn    *conn    // the latest connection, which may have failed since
	attempt *attempt // the latest attempt to connect
	entries map[entryKey]*entry
	size    int // of the entries; at most maxSessionBytes
}

// New returns a client for the ensemble with the given servers, each HOST or HOST:PORT.
// It sends no request. It cannot use an existing zk.Conn, which does not reveal how
// long its session will last.
//
// Open one client, share it, and close it when done. Each client has a session and a
// connection, until it is closed or has been idle for a minute.
func New(servers []string, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(servers, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &s.client)
}

// NewStore returns a Store for the given servers. It sends no request.
func NewStore(servers []string, o *Options) (*Store, error) {
	c, err := newConfig(servers, cmp.Or(o, &Options{}))
	if err != nil {
		return nil, err
	}
	c.maxUnused = task.MaxUnused
	return newStore(c), nil
}

func init() {
	holdfast.Register("zookeeper", Open)
	holdfast.Register("zk", Open)
}

// Open returns a client for the ensemble at url; see the package documentation for the
// syntax. Unless o.NoPing is set, Open checks that the ensemble responds. The context
// applies only to that check.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	config, err := parseURL(url, storeutil.ClientOptions(url, o))
	if err != nil {
		return nil, err
	}
	return storeutil.Open(ctx, newStore(config), &config.client)
}

func newStore(c config) *Store {
	s := &Store{config: c, clock: clock.SuspendAware(), tasks: task.NewGroup(), entries: map[entryKey]*entry{}}
	s.parents.idle = map[string]parent{}
	s.profile, s.pace = s.Profile(), func(int) {}
	s.Attach(driver.ClientInfo{}, func(driver.Event) {})
	return s
}

// Attach implements [driver.Store].
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.info, s.record, s.notify = info, encodeRecord(info, 0, 0), notify
}

// Profile implements [driver.Store].
func (s *Store) Profile() driver.Profile {
	return driver.Profile{
		Name: "zookeeper", Place: "path " + s.root, MinTTL: 100 * time.Millisecond, Unit: time.Millisecond,
		Clock: driver.SessionClock, Signals: true, Queue: true, Kinds: []driver.Kind{driver.Read, driver.Write, driver.Permit},
		Values: driver.AtomicValues,
		Weak:   []driver.Weakness{driver.SessionTTL, driver.LateDuplicates, driver.TokensRestart, driver.ForeignHasNoToken},
	}
}

// Pace implements [driver.Pacer].
func (s *Store) Pace(set func(attempts int)) {
	s.pace = set
	set(zkconn.NearAttempts)
}

// Ping implements [driver.Store]. It fails unless the server has a quorum.
func (s *Store) Ping(ctx context.Context) error {
	return s.do(ctx, (*conn).Barrier)
}

// Init implements [driver.Initializer]. It creates the store's path.
func (s *Store) Init(ctx context.Context, o driver.InitOptions) error {
	if o.NewQuorum {
		return lockerr.Invalid("only a redlock store can be a new quorum; remove that option")
	}
	return s.do(ctx, s.createRoot)
}

// Leave implements [driver.Leaver]. Try already returns as soon as its context is done.
func (s *Store) Leave(string) {}

// Close implements [driver.Store]. It ends the session, unless a lock is still held:
// its holder may be working, so the session is then left to expire.
func (s *Store) Close(ctx context.Context) error {
	s.markerSweeper.wait(ctx)
	s.valueSweeper.wait(ctx)
	s.mu.Lock()
	s.tasks.Stop()
	c, held := s.conn, false
	for _, e := range s.entries {
		e.timer.Stop()
		held = held || e.granted && !e.endedLocked()
	}
	s.mu.Unlock()
	if c != nil {
		if !held && c.Alive() {
			stop := context.AfterFunc(ctx, func() { c.Fail(driver.ErrClosed) })
			c.Close()
			stop()
		}
		c.Fail(driver.ErrClosed)
	}
	s.tasks.Wait()
	if next := s.next.Load(); next != nil {
		return next.Close(ctx)
	}
	return nil
}

// call runs f on a connection and classifies its error. The client library has no
// contexts, so f runs in another goroutine, which continues after ctx is done.
func call[T any](ctx context.Context, s *Store, f func(*conn) (T, error)) (zero T, _ error) {
	s.use.begun.Add(1)
	defer s.use.ended.Add(1)
	c, err := s.connection(ctx)
	if err != nil {
		return zero, err
	}
	var result T
	done := make(chan struct{})
	s.tasks.Go(func() {
		stack.Grow()
		result, err = f(c)
		close(done)
	})
	select {
	case <-done:
		if errors.Is(err, errSessionFull) { // Try goes on in the next Store.
			return result, err
		}
		return result, c.Classify(err)
	case <-ctx.Done():
		return zero, fmt.Errorf("%w: no reply from %s: %w", driver.ErrUnknown, c.Addr, ctx.Err())
	case <-s.tasks.Context().Done():
		return zero, driver.ErrClosed
	}
}

// do is like call for a function without a result. It limits the wait for a reply,
// because the context of an administrative call may have no deadline.
func (s *Store) do(ctx context.Context, f func(*conn) error) error {
	if _, err := s.connection(ctx); err != nil {
		return err
	}
	return lockerr.Request(s.timeout()).Do(ctx, func(ctx context.Context) error {
		_, err := call(ctx, s, func(c *conn) (struct{}, error) { return struct{}{}, f(c) })
		return err
	})
}

// forEach calls f for the indexes below n, with enough concurrency to hide the latency
// of its requests.
func forEach(n int, f func(int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for range min(n, 64) {
		wg.Go(func() {
			for i := next.Add(1); i <= int64(n); i = next.Add(1) {
				f(int(i - 1))
			}
		})
	}
	wg.Wait()
}

// ignore returns err, or nil if it is one of the expected errors of the client library.
func ignore(err error, expected ...error) error {
	if slices.Contains(expected, err) {
		return nil
	}
	return err
}
