package state

import (
	"math/bits"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	firstPause = 4 // after so many writes of Try, and again whenever their number has doubled
	maxPause   = time.Second
)

// PauseFor returns the length of a pause for a hold with the given TTL.
func PauseFor(ttl time.Duration) time.Duration { return min(ttl/6, maxPause) }

// updatePause makes room for a renewal that is overdue.
//
// A holder that is slower than the other writers loses every race for the record, however
// often it retries. After four acquire requests have overtaken an overdue renewal, Try
// therefore stops writing for up to a second. Other writes go on, but
// they run out without new holds and tickets. A pause must end by itself, because the holder may
// be dead or may never renew. For the same reason, the pauses for one hold get rarer.
func (tx *Tx) updatePause() {
	var overdue bool
	var pause time.Duration
	check := func(h *Entry) {
		left := min(tx.Left(h.Term), h.End.Sub(tx.Now.roughLatest())-Skew)
		// A renewal is due with two thirds of the TTL left.
		if !h.exists() || h.Resting || h.Revoked || h.Detached || left >= h.TTL/5*3 {
			return
		}
		if overdue = true; !tx.admitted {
			return
		}
		if h.Passed++; h.Passed >= firstPause && bits.OnesCount(h.Passed) == 1 {
			pause = max(pause, PauseFor(h.TTL))
		}
	}
	check(&tx.Foreign)
	for i := range tx.Holds {
		check(&tx.Holds[i])
	}
	if pause > 0 {
		tx.Pause = tx.newTerm(pause)
	} else if !overdue && !tx.inGap() {
		tx.Pause = Term{}
	}
}

// Deferred is the error of a Try that would have to write, but may not.
type Deferred struct {
	Busy  *driver.Busy  // nil if the request could be granted
	Pause time.Duration // what is left of the pause, if the call should wait for it
}

func (*Deferred) Error() string { return "too many clients are changing this lock at once" }
