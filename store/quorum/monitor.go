package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// nodeMonitor checks the nodes and ends their quarantines. It runs once before the
// first lock. When a node reports a quarantine, it runs in the background until all
// reachable nodes vote, or until an abandoned client is garbage collected.
type nodeMonitor struct {
	s        *Store
	verified atomic.Bool                  // a check found a voting majority
	failure  atomic.Pointer[checkFailure] // set while the nodes are not independent
	running  atomic.Bool                  // a background check is running or scheduled

	admissionLock chan struct{} // cancelable mutex that guards admission
	admission     protocol.Admission
}

// checkFailure is a cached configuration error. It expires, because an operator may
// fix the cause.
type checkFailure struct {
	err error
	at  time.Time
}

func (m *nodeMonitor) init(s *Store) {
	m.s, m.admissionLock = s, make(chan struct{}, 1)
	m.admission = protocol.Admission{MaxTTL: s.options.MaxTTL, NoQuarantine: s.options.NoQuarantine}
}

// ensureChecked verifies that the nodes form a quorum. It caches success, and caches a
// configuration error for protocol.UnfitInterval.
func (m *nodeMonitor) ensureChecked(ctx context.Context) error {
	f := m.failure.Load()
	switch {
	case f != nil && time.Since(f.at) < protocol.UnfitInterval:
		return f.err
	case f == nil && m.verified.Load():
		return nil
	}
	return m.check(ctx, (*node).status)
}

// checkIndependent calls Store.checkIndependent and caches the result.
func (m *nodeMonitor) checkIndependent(statuses []protocol.NodeStatus) error {
	err := m.s.checkIndependent(statuses)
	if err != nil {
		m.failure.Store(&checkFailure{err, time.Now()})
	} else {
		m.failure.Store(nil)
	}
	return err
}

// check queries the nodes and advances their admission as far as possible without
// waiting. It returns nil if a majority votes.
func (m *nodeMonitor) check(ctx context.Context, query statusQuery) error {
	for {
		queried := time.Now()
		statuses := m.queryStatus(ctx, query, majorityVotes)
		if err := m.checkIndependent(statuses); err != nil {
			return err
		}
		if majorityVotes(statuses) {
			m.verified.Store(true)
			if slices.ContainsFunc(statuses, needsMonitoring) {
				m.start()
			}
			return nil
		}
		recheck, err := m.advanceAdmission(ctx, statuses, queried)
		if err != nil {
			return err
		}
		if recheck != 0 {
			m.start()
			return m.s.tooFewVoters(statuses)
		}
	}
}

// start starts the background checks unless they are running.
func (m *nodeMonitor) start() {
	if m.running.CompareAndSwap(false, true) {
		m.startCheck()
	}
}

func (m *nodeMonitor) startCheck() {
	m.s.tasks.Go(func() {
		if recheck := m.checkAll(); recheck >= 0 {
			task.AfterIfReachable(recheck, m, (*nodeMonitor).startCheck)
		} else {
			m.running.Store(false)
		}
	})
}

// checkAll returns the delay before the next check, which is negative if none is needed.
func (m *nodeMonitor) checkAll() time.Duration {
	queried := time.Now()
	statuses := m.queryStatus(m.s.ctx, (*node).status, waitForAll)
	if m.checkIndependent(statuses) != nil {
		return -1
	}
	recheck, err := m.advanceAdmission(m.s.ctx, statuses, queried)
	if err != nil {
		return -1
	}
	return min(recheck, m.s.options.MaxTTL/10) // another node may restart meanwhile
}

// admissionRetry is the pause after a failed Quarantine or Admit request.
const admissionRetry = 3 * time.Second

func waitForAll([]protocol.NodeStatus) bool { return false }

// queryStatus returns each node's status. It waits for all replies, or for voteGrace
// after enough reports true. It returns ahead of the deadline of ctx, so that the
// caller has time to act on the result.
func (m *nodeMonitor) queryStatus(ctx context.Context, query statusQuery, enough func([]protocol.NodeStatus) bool) []protocol.NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, time.Until(m.s.deadline(ctx))/10*9)
	defer cancel()
	ask := func(ctx context.Context, n *node) (protocol.NodeStatus, error) {
		x := query(n, ctx)
		return x, x.Err
	}
	limit := time.Now().Add(m.s.nodeLimit().Duration)
	statuses, errs := gather(ctx, m.s, limit, voteGrace, ask, func(all []protocol.NodeStatus, _ []error) bool { return enough(all) })
	for i, err := range errs {
		if err != nil {
			statuses[i] = protocol.NodeStatus{Err: err}
			statuses[i].Unfit = *m.s.nodes[i].unfit.Load() // kept unless the node replies
		}
	}
	return statuses
}

// advanceAdmission sends the next admission requests. It returns the delay before the
// next query, which is negative if none is needed. It records a node's refusal in its
// status.
//
// The nodes' clocks may have been read as early as queried, and a node may have voted
// and restarted since. The time since then is therefore added to a new quarantine.
func (m *nodeMonitor) advanceAdmission(ctx context.Context, statuses []protocol.NodeStatus, queried time.Time) (recheck time.Duration, err error) {
	select {
	case m.admissionLock <- struct{}{}:
		defer func() { <-m.admissionLock }()
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", driver.ErrUnavailable, ctx.Err())
	case <-m.s.tasks.Context().Done():
		return 0, driver.ErrClosed
	}
	actions, recheck := m.admission.Plan(statuses)
	var admitted, refused bool
	for _, x := range actions {
		ctx, cancel := m.s.requestContext(ctx, time.Now().Add(m.s.nodeLimit().Duration))
		n := m.s.nodes[x.Node]
		if x.Admit {
			err = n.Admit(ctx, x.Run, x.Floor)
			admitted = admitted || err == nil
		} else {
			err = n.Quarantine(ctx, x.Run, x.Due.Add(time.Since(queried)))
		}
		cancel()
		if errors.Is(err, driver.ErrRefused) {
			statuses[x.Node].WriteErr, refused = err, true
		} else if err != nil {
			return admissionRetry, nil // the next query shows the outcome
		}
	}
	switch {
	case admitted:
		return 0, nil // confirm that the node votes
	case refused:
		return admissionRetry, nil
	}
	return recheck, nil
}

// needsMonitoring reports whether a node has yet to reply, or replied but cannot vote.
func needsMonitoring(x protocol.NodeStatus) bool {
	return x.Err == protocol.ErrPending || x.Err == nil && !x.CanVote()
}

// Ping implements driver.Store. It returns nil if a majority of the nodes votes and is
// able to store a lock.
func (s *Store) Ping(ctx context.Context) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	err := s.withinLimit(ctx, func(ctx context.Context) error { return s.monitor.check(ctx, (*node).ping) })
	if err != nil && !errors.Is(err, driver.ErrRefused) {
		return lockerr.WithContextError(err, ctx.Err())
	}
	return err
}
