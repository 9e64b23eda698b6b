package sqlstore

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// An observation is the hold that a Try found. It is the value of driver.Busy.Seen.
type observation struct {
	token   int64
	state   State
	at      time.Time
	permits int // the count of a semaphore's cover; otherwise 0

	contender *contender // for a mutex without Fair
}

// behindTicket is the value of driver.Busy.Seen if another owner's ticket is in the way.
type behindTicket struct {
	arrival int64 // see place
	token   int64 // of the lock's row, if that is live
	far     bool  // see isFar
}

// seenToken returns the token of the hold that refused a request, or 0.
func seenToken(b *driver.Busy) int64 {
	switch seen := b.Seen.(type) {
	case observation:
		return seen.token
	case behindTicket:
		return seen.token
	}
	return 0
}
