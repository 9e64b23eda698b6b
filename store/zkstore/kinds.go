package zkstore

import "github.com/holdfast-go/holdfast/driver"

// A semaphore and a lock of one name have separate queues. Each request first takes its
// ticket and then looks at the other queue, so at least one of two rivals sees the other.
// One look is enough, because later requests find the ticket.

// checkNoSemaphore returns a *driver.KindError if the lock with the queue q is in use as a
// semaphore.
func (c *conn) checkNoSemaphore(e *entry, q queue, wanted driver.Kind) error {
	if q.semaphore && !e.kindChecked {
		tickets, permits, err := c.readSemaphore(e.dir)
		if err != nil {
			return err
		}
		if len(tickets)+len(permits) > 0 {
			return &driver.KindError{InUse: driver.Permit, Wanted: wanted}
		}
	}
	e.kindChecked = true
	return nil
}

// checkNoLock returns a *driver.KindError if the entry's semaphore is in use as a lock.
func (c *conn) checkNoLock(e *entry) error {
	if e.kindChecked {
		return nil
	}
	q, err := c.readQueue(e.dir)
	if err != nil {
		return err
	}
	if len(q.tickets) > 0 {
		return &driver.KindError{InUse: q.tickets[0].kind(), Wanted: driver.Permit}
	}
	if len(q.markers) > 0 {
		if err := c.readToken(e); err != nil { // for the leader's time
			return err
		}
		if m, err := c.findMarker(e.dir, q.markers, e.created.now(), true); err != nil {
			return err
		} else if m != nil {
			return &driver.KindError{InUse: driver.Mutex, Wanted: driver.Permit}
		}
	}
	e.kindChecked = true
	return nil
}
