package quorum

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/quorumline"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// voter is a store that can be a node.
type voter interface {
	driver.Store
	driver.Proposer
}

// node is one store of the quorum, with this client's view of its health.
type node struct {
	voter
	values driver.ValueStore // the voter, or nil if it keeps no values
	board  quorumline.Board  // nil if the voter keeps no lines
	s      *Store
	name   string

	lastReplied atomic.Int64 // send time of the last request that got a reply, in Unix ns
	failedAt    atomic.Int64 // when a request last got no reply, in Unix ns; 0 after a reply
	probing     atomic.Bool  // a request to the unresponsive node is in flight

	unfit atomic.Pointer[string] // why the node may not vote; "" if it may, or if that is unknown

	mu       sync.Mutex       // guards the following
	releases []pendingRelease // unordered
	retrying bool             // retryReleases is running
}

// errUnresponsive is returned instead of sending a request to an unresponsive node.
var errUnresponsive = fmt.Errorf("%w: no reply to earlier requests", driver.ErrUnavailable)

// unresponsiveFor is how long an idle node counts as unresponsive after a failure. An
// older failure says little about the node's current state.
const unresponsiveFor = 10 * time.Second

func (n *node) unresponsive() bool {
	since := n.failedAt.Load()
	return since != 0 && (n.probing.Load() || time.Now().UnixNano()-since < int64(unresponsiveFor))
}

// call runs send and tracks whether the node replies. While a majority is responsive,
// an unresponsive node gets one request at a time, so that it costs neither time nor
// connections. Otherwise every request is sent, because any of them may find that the
// nodes have recovered.
func (n *node) call(send func() error) error {
	probe := n.unresponsive() && n.s.majorityResponsive()
	if probe && !n.probing.CompareAndSwap(false, true) {
		return errUnresponsive
	}
	sent := time.Now().UnixNano()
	err := send()
	switch replied := !protocol.OutcomeUnknown(err) && !errors.Is(err, driver.ErrUnavailable); {
	case replied:
		n.lastReplied.Store(sent)
		n.failedAt.Store(0)
	case n.lastReplied.Load() < sent:
		n.failedAt.Store(time.Now().UnixNano())
	}
	if probe {
		n.probing.Store(false)
	}
	return err
}

func (s *Store) majority() int { return protocol.Majority(len(s.nodes)) }

func (s *Store) majorityResponsive() bool {
	return protocol.Most(s.nodes, func(n *node) bool { return !n.unresponsive() })
}

// queryGrace is how long queryAll waits for the other nodes once a majority has replied.
const queryGrace = 250 * time.Millisecond

// queryAll runs query on all nodes concurrently and returns the results by node. A
// node that did not reply in time has the error protocol.ErrPending.
func queryAll[T any](ctx context.Context, s *Store, query func(ctx context.Context, n *node) (T, error)) ([]T, []error) {
	return queryWithGrace(ctx, s, queryGrace, query)
}

// queryWithGrace is like queryAll, with the given grace.
func queryWithGrace[T any](ctx context.Context, s *Store, grace time.Duration, query func(ctx context.Context, n *node) (T, error)) ([]T, []error) {
	tracked := func(ctx context.Context, n *node) (value T, err error) {
		err = n.call(func() error {
			value, err = query(ctx, n)
			return err
		})
		return value, err
	}
	return gather(ctx, s, s.deadline(ctx), grace, tracked, func(_ []T, errs []error) bool { return protocol.Confirmed(errs) })
}

// gather runs query on all nodes, with limit as its deadline. It waits for all replies, or for
// the grace after enough reports true. A node that has not replied has the error protocol.ErrPending.
func gather[T any](ctx context.Context, s *Store, limit time.Time, grace time.Duration, query func(context.Context, *node) (T, error), enough func([]T, []error) bool) ([]T, []error) {
	type reply struct {
		i     int
		value T
		err   error
	}
	values, errs := make([]T, len(s.nodes)), make([]error, len(s.nodes))
	replies := make(chan reply, len(s.nodes))
	for i, n := range s.nodes {
		errs[i] = protocol.ErrPending
		s.requests.Go(func() {
			ctx, cancel := s.requestContext(ctx, limit)
			defer cancel()
			value, err := query(ctx, n)
			replies <- reply{i, value, err}
		})
	}
	var late <-chan time.Time
	for range s.nodes {
		select {
		case r := <-replies:
			values[r.i], errs[r.i] = r.value, r.err
		case <-late:
			return values, errs
		case <-ctx.Done():
			return values, errs
		case <-s.tasks.Context().Done():
			return values, errs
		}
		if late == nil && enough(values, errs) {
			if grace == 0 { // see backoff.Sleep
				break
			}
			late = time.After(grace)
		}
	}
	return values, errs
}
