package zkstore

import (
	"slices"
	"sync"
	"time"
)

const (
	// nearAttempts in flight keep a nearby server busy. One that is further away needs another
	// for each attemptTime of its round trip, until the batches of writes are full.
	nearAttempts = 32
	maxAttempts  = 1024
	attemptTime  = 100 * time.Microsecond

	// An attempt on a new name causes about this many requests that no batch can combine.
	requestsPerAttempt = 3
)

// Pace implements [driver.Pacer].
func (s *Store) Pace(set func(attempts int)) {
	s.pace = set
	set(nearAttempts)
}

// measure commits a barrier, and sends a few reads beside it. One round trip cannot tell a distant
// server from a slow one, but the replies of a distant one arrive together.
func (c *conn) measure() error {
	var replied [4]time.Duration
	var reads sync.WaitGroup
	start := time.Now()
	for i := range replied {
		reads.Go(func() {
			_, _, _ = c.Exists(c.root) // the barrier reports any failure
			replied[i] = time.Since(start)
		})
	}
	err := c.barrier()
	c.roundTrip = min(c.roundTrip, time.Since(start))
	reads.Wait()
	slices.Sort(replied[:])
	gaps := []time.Duration{replied[1] - replied[0], replied[2] - replied[1], replied[3] - replied[2]}
	slices.Sort(gaps)
	c.spacing = gaps[1] // the barrier may have caused the longest
	return err
}

// attempts returns the limit that a burst starts from: as many as the distance calls for, but no
// more than the server can answer in a third of the timeout.
func (c *conn) attempts(timeout time.Duration) int {
	needed := min(max(int(c.roundTrip/attemptTime), nearAttempts), maxAttempts)
	served := timeout / 3 / max(requestsPerAttempt*c.spacing, time.Microsecond)
	return int(min(time.Duration(needed), max(served, 4)))
}
