package queue

import (
	"sync/atomic"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// An Admission has the result of a request for permits, unless that is a grant.
type Admission struct {
	Abandoned *atomic.Bool // the caller has left

	Refusal error // nil if the operation was applied or must be repeated
	Front   []sqlstore.Ticket
}

// AdmissionOf returns the admission of a request for permits.
func AdmissionOf(op *sqlstore.Op) *Admission { return op.Extra.(*Admission) }

// Admit returns the requests that fit together, with their Spare and Room.
func (m *Semaphore) Admit(requests []*sqlstore.Op) (fitting []*sqlstore.Op) {
	passing, reserved := 0, m.queued // the permits of requests without tickets, and of the tickets that they pass
	for _, op := range requests {
		_, hasTicket := m.ahead[op.Owner]
		permits := op.Permits
		if !hasTicket {
			permits += passing
		}
		if AdmissionOf(op).Abandoned.Load() || m.Conflict(op.Capacity) != nil || !m.Fits(op.Owner, permits, op.Capacity) ||
			len(fitting) > 0 && op.Capacity != fitting[0].Capacity {
			continue
		}
		if fitting = append(fitting, op); hasTicket {
			reserved -= op.Permits
		} else {
			passing = permits
		}
	}
	for i, op := range fitting {
		// Other clients leave room for a ticket, but know nothing of a request without one.
		if op.Spare, op.Room = int64(len(fitting)-1-i), op.Capacity; passing > 0 {
			op.Room -= max(reserved, 0)
		}
	}
	return fitting
}

// IsLeftover reports whether the row is a cover without holds that would refuse a grant. One
// that would not is kept, because it may belong to a grant in progress.
func (m *Semaphore) IsLeftover(capacity int) bool {
	u := m.usage
	return u.State == sqlstore.Shared && u.First.Owner == "" && (u.Capacity() != capacity || u.Permits != 0)
}
