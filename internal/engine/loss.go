package engine

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// LostError is ErrLost with its reason.
type LostError struct{ reason error }

func (e *LostError) Error() string   { return lockerr.ErrLost.Error() + ": " + e.reason.Error() }
func (e *LostError) Unwrap() []error { return []error{lockerr.ErrLost, e.reason} }

var errGone = &LostError{lockerr.Matching(errors.New("the store no longer has this hold; it was removed or overwritten, or the data was flushed or lost"), driver.ErrGone)}

// lostInStore returns the error for a loss that the store reported. The report may be nil.
func lostInStore(report error) error {
	if report == nil || report == driver.ErrGone {
		return errGone
	}
	return &LostError{&lockerr.StoreError{Err: report}}
}

// goneBecause returns the error for a release that found no hold. The cause may be nil.
func goneBecause(cause error) error {
	if cause == nil {
		return errGone
	}
	return &LostError{lockerr.Matching(cause, driver.ErrGone)}
}

// endCause returns why a hold ends after the store replied with err, or nil if err does not
// prove that it has ended.
func endCause(err error) error {
	switch {
	case errors.Is(err, driver.ErrRevoked):
		return driver.ErrRevoked
	case errors.Is(err, driver.ErrGone), errors.Is(err, driver.ErrKind), errors.Is(err, driver.ErrCorrupt):
		return lostInStore(err)
	}
	return nil
}

// deadlineErrorLocked explains why the hold reached its deadline. A renewal's error is
// only quoted, because ErrUnavailable would tell the caller of Unlock to try again.
func (h *hold) deadlineErrorLocked(now time.Time) error {
	var reasons []string
	if pause := h.describePauseLocked(now); pause != "" {
		reasons = append(reasons, pause)
	}
	switch retry := h.renewal.retry; {
	case h.cfg.NoRenew && !h.awaitsSessionLocked():
		reasons = append(reasons, "the lease reached the end of its TTL with NoRenew set")
	case retry != nil && retry.err != nil:
		reasons = append(reasons, "the last renewal failed: "+retry.err.Error())
	case len(reasons) == 0:
		reasons = append(reasons, "no renewal was confirmed before the deadline")
	}
	return &LostError{errors.New(strings.Join(reasons, ", and "))}
}

// describePauseLocked describes the time for which the client did not run since the last
// confirmed request. It returns "" if that time is too short to matter.
//
// A pause shows only in a late timer, so its start is unknown. An overloaded machine and
// a blocking observer look the same.
func (h *hold) describePauseLocked(now time.Time) string {
	suspended := h.engine.clock.Suspended() - h.validity.suspended
	paused := h.lag.longest(now.Sub(h.granted)) - suspended
	switch {
	case max(suspended, paused) < h.timing().TTL/10:
		return ""
	case suspended >= paused:
		return clock.DescribeSuspend(lockerr.Round(suspended))
	}
	return fmt.Sprintf("the process was paused or stalled for at least %v", lockerr.Round(paused))
}

// lossLocked returns an ErrLost if another owner may have acquired the lock by now. A
// hold that ended for another reason excludes others only until its deadline.
func (h *hold) lossLocked(now time.Time) error {
	late := now.Sub(h.validity.deadline)
	switch {
	case errors.Is(h.cause, lockerr.ErrLost):
		return h.cause
	case late < 0:
		return nil
	}
	return &LostError{fmt.Errorf("renewal had stopped (%v), and the release came %v too late", h.cause, lockerr.Round(late))}
}

// timerLag measures how late a hold's timer is served. Its times count from the grant.
type timerLag struct {
	due  time.Duration // when the current timer should fire; 0 if there is none
	past time.Duration // the longest delay of the earlier ones
}

// set records that the timer was moved to at, which may have passed.
func (l *timerLag) set(now, at time.Duration) {
	l.past, l.due = l.longest(now), max(at, now)
}

func (l *timerLag) longest(now time.Duration) time.Duration {
	if l.due == 0 {
		return 0
	}
	return max(l.past, now-l.due)
}
