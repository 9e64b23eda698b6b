package protocol

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Release starts releasing the lock on all nodes. The attempt calls done once with the
// result. A release that is already in progress gets the same result.
func (a *Attempt) Release(minHold time.Duration, done func(Result)) []Request {
	if first := a.done; first != nil && a.phase == releasing && !a.refused {
		a.done = nil
		a.beginRound(func(v Result) {
			first(v)
			done(v)
		})
	} else {
		a.beginRound(done)
	}
	a.minHold = minHold
	return a.releaseAll()
}

// Abandon releases the lock and drops the current operation without a result.
func (a *Attempt) Abandon() []Request {
	a.done = nil
	return a.releaseAll()
}

// releaseAll ends the attempt and returns the releases that can be sent now.
func (a *Attempt) releaseAll() []Request {
	a.phase = releasing
	reqs := make([]Request, 0, len(a.nodes))
	for i := range a.nodes {
		a.nodes[i].releaseErr = ErrNotSent
		reqs = a.appendRelease(i, reqs)
	}
	a.maybeFinishRelease()
	return reqs
}

// appendRelease appends a release to reqs if the node may have the hold.
//
// A proposal must not arrive after its release, so the release is deferred until a
// pending proposal gets a reply or is too old for the node to accept. Nothing is sent
// while another release is pending, because one of the two would find no hold.
func (a *Attempt) appendRelease(node int, reqs []Request) []Request {
	state := &a.nodes[node]
	if state.pendingProposals > 0 || state.releaseErr == ErrPending || state.freed || !state.holds && state.inFlightUntil.IsZero() {
		return reqs
	}
	return append(reqs, a.newRequest(node, OpRelease))
}

func (s *nodeState) recordRelease(reply Reply, token int64) {
	if reply.Err != nil {
		s.releaseUnknown = s.releaseUnknown || OutcomeUnknown(reply.Err)
	} else {
		s.freed, s.tokenIsLatest = s.freed || reply.Released.Freed, reply.Released.Token == token
		s.holds, s.countsFrom, s.inFlightUntil = false, 0, time.Time{}
		s.waiters, s.cause = reply.Released.Waiters, reply.Released.Cause
	}
	// If one release got no reply, an unchanged token proves that the lock has not been
	// granted since. The two outcomes may be recorded in either order.
	s.freed = s.freed || s.releaseUnknown && s.tokenIsLatest
}

// maybeFinishRelease finishes the current operation if the replies to the releases
// determine its result.
func (a *Attempt) maybeFinishRelease() {
	if a.refused {
		a.maybeFinishRefusal()
		return
	}
	var freed, pending, failed int
	var cause error
	waiters := -1
	for i := range a.nodes {
		cause = cmp.Or(cause, a.nodes[i].cause)
		switch state := &a.nodes[i]; {
		case state.pendingProposals > 0:
			pending++
		case state.freed:
			freed++
			waiters = max(waiters, state.waiters)
		case state.releaseErr == ErrPending:
			pending++
		case state.holds:
			failed++
		}
	}
	switch {
	case Most(a.nodes, func(s nodeState) bool { return s.freed && s.pendingProposals == 0 }):
		a.finish(Result{Released: driver.Released{Freed: true, Waiters: waiters}})
	case freed+pending >= a.majority:
	case freed+pending+failed >= a.majority:
		if pending == 0 || failed >= a.majority { // Otherwise the other replies may satisfy ReleasedEnough.
			a.finish(Result{Err: &NoQuorumError{a.releaseErrors()}})
		}
	case Most(a.nodes, nodeState.noLaterGrant): // a later grant would have needed one of them
		a.finish(Result{Released: driver.Released{Token: a.token, Waiters: waiters, Cause: cause}})
	case Most(a.nodes, func(s nodeState) bool { return s.noLaterGrant() || s.releaseErr == ErrPending }):
	default:
		a.finish(Result{Released: driver.Released{Waiters: waiters, Cause: cause}})
	}
}

// ReleasedEnough reports whether a release that still lacks replies may count as complete. That is so
// for a hold that only a bare majority voted for, and whose other voters are silent. It blocks nobody
// now, and no node has said that it ended early.
func (a *Attempt) ReleasedEnough() bool {
	voted := func(s nodeState) bool { return s.freed || s.holds }
	vacant := func(s nodeState) bool { return !s.holds && s.pendingProposals == 0 && s.inFlightUntil.IsZero() }
	return a.phase == releasing && a.minHold == 0 && Most(a.nodes, voted) && Most(a.nodes, vacant) &&
		slices.ContainsFunc(a.nodes, func(s nodeState) bool { return s.freed })
}

// noLaterGrant reports whether the node has voted for no other owner before the release.
func (s nodeState) noLaterGrant() bool { return s.tokenIsLatest || s.freed && s.repairRound == 0 }

func (a *Attempt) releaseErrors() (all []error) {
	for _, state := range a.nodes {
		all = append(all, state.releaseErr)
	}
	return all
}

// maybeFinishRefusal reports failed proposals once their votes are released, so that
// an immediate retry does not conflict with them. Nodes that have not voted get a
// grace period, because their replies make the error more precise.
func (a *Attempt) maybeFinishRefusal() {
	if slices.ContainsFunc(a.nodes, func(s nodeState) bool { return s.releaseErr == ErrPending }) {
		return
	}
	t := a.tallyVotes()
	if t.pending == 0 || a.graceOver {
		a.finish(Result{Err: a.refusalError(t)})
	}
}
