package line

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// An Observation is the hold that a Try found. It is the value of driver.Busy.Seen.
type Observation struct {
	Token   int64
	State   sqlstore.State
	At      time.Time
	Permits int // the count of a semaphore's cover; otherwise 0

	Contender *Contender // for a mutex without Fair
}

// BehindTicket is the value of driver.Busy.Seen if another owner's ticket is in the way.
type BehindTicket struct {
	Arrival int64 // for a reader, that of its ticket or of the one that is in the way
	Token   int64 // of the lock's row, if that is live
	Far     bool  // see IsFar
}

// SeenToken returns the token of the hold that refused a request, or 0.
func SeenToken(b *driver.Busy) int64 {
	switch seen := b.Seen.(type) {
	case Observation:
		return seen.Token
	case BehindTicket:
		return seen.Token
	}
	return 0
}
