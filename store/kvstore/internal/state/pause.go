package state

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	maxRush  = 8 // writes of Try between two pauses
	maxPause = time.Second
)

// PauseFor returns the length of a pause for a hold with the given TTL.
func PauseFor(ttl time.Duration) time.Duration { return min(ttl/6, maxPause) }

// updatePause makes room for a renewal that is overdue.
//
// A holder that is slower than the other writers loses every race for the record, however
// often it retries. So after a few writes, Try stays away for a while. Other writes go on, but
// they run out without new holds and tickets. A pause must end by itself, because the holder may
// be dead or may never renew.
func (tx *Tx) updatePause() {
	var pause time.Duration
	for _, h := range tx.AllHolds() {
		// A renewal is due with two thirds of the TTL left.
		if !h.Resting && !h.Revoked && min(tx.Left(h.Term), tx.leftOnServer(h.Term)) < h.TTL/5*3 {
			pause = max(pause, PauseFor(h.TTL))
		}
	}
	switch {
	case pause == 0:
		tx.Pause, tx.Rush = Term{}, 0
	case !tx.admitted:
	case tx.Rush+1 < maxRush:
		tx.Rush++
	default:
		tx.Pause, tx.Rush = tx.newTerm(pause), 0
	}
}

// Deferred is the error of a Try that would have to write, but may not.
type Deferred struct {
	Busy  *driver.Busy  // nil if the request could be granted
	Pause time.Duration // what is left of the pause, if there is one
}

func (*Deferred) Error() string { return "too many clients are changing this lock at once" }
