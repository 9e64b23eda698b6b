package sqlstore

import "sync/atomic"

// An admission has the result of a request for permits, unless that is a grant.
type admission struct {
	abandoned *atomic.Bool // the caller has left

	refusal error // nil if the operation was applied or must be repeated
	front   []Ticket
}

// admissionOf returns the admission of a request for permits.
func admissionOf(op *Op) *admission { return op.Extra.(*admission) }

// admit returns the requests that fit together, with their Spare and Room.
func (m *semaphore) admit(requests []*Op) (fitting []*Op) {
	passing, reserved := 0, m.queued // the permits of requests without tickets, and of the tickets that they pass
	for _, op := range requests {
		_, hasTicket := m.ahead[op.Owner]
		permits := op.Permits
		if !hasTicket {
			permits += passing
		}
		if admissionOf(op).abandoned.Load() || m.conflict(op.Capacity) != nil || !m.fits(op.Owner, permits, op.Capacity) ||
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

// isLeftover reports whether the row is a cover without holds that would refuse a grant. One
// that would not is kept, because it may belong to a grant in progress.
func (m *semaphore) isLeftover(capacity int) bool {
	u := m.usage
	return u.State == Shared && u.First.Owner == "" && (u.capacity() != capacity || u.Permits != 0)
}
