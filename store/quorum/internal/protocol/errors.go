package protocol

import (
	"errors"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Placeholders for the outcome on a node that has not replied.
var (
	ErrNotSent = errors.New("no request sent")
	ErrPending = errors.New("no reply yet")
)

// NoQuorumError means that too few nodes gave a usable reply. Errs has the outcome on
// each node.
type NoQuorumError struct{ Errs []error }

func (*NoQuorumError) Error() string { return holdfast.ErrNoQuorum.Error() }

// SplitVoteError means that the nodes voted for different owners, or that too few
// replied to show a majority for one. The other owners may be contenders that are about
// to release their votes, so it does not prove that the lock is held.
type SplitVoteError struct {
	*driver.Busy         // describes the owner with the most votes
	Majority     bool    // that owner has a majority
	Votes        []error // the outcome on each node; see Attempt.Votes
}

func (e *SplitVoteError) Unwrap() error { return e.Busy }

// LatestToken returns the token that a node reported with its refusal, or 0.
func LatestToken(err error) int64 {
	if busy, ok := errors.AsType[*driver.Busy](err); ok {
		return busy.Token
	}
	if outdated, ok := errors.AsType[*driver.Outdated](err); ok {
		return outdated.Last
	}
	return 0
}

// OutcomeUnknown reports whether a request that failed with err may have executed, or
// may still execute.
func OutcomeUnknown(err error) bool {
	_, isBusy := errors.AsType[*driver.Busy](err)
	return err != nil && !isBusy && !IsOutdated(err) && !isLost(err) &&
		!errors.Is(err, driver.ErrRefused) && !errors.Is(err, driver.ErrUnavailable)
}

// isLost reports whether err means that the node does not have the hold.
func isLost(err error) bool {
	return lockerr.IsAny(err, driver.ErrGone, driver.ErrRevoked, driver.ErrKind, driver.ErrCorrupt)
}

// IsOutdated reports whether err means that the node would vote for a greater token.
func IsOutdated(err error) bool {
	_, ok := errors.AsType[*driver.Outdated](err)
	return ok
}
