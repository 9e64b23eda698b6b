package sqlitestore

import "time"

const (
	// pollInterval applies when notifications are unavailable.
	pollInterval = 250 * time.Millisecond
	// minPollInterval applies at first to the ticket that has become the next in line.
	minPollInterval = 2 * time.Millisecond
	// flockReleaseDelay is the first recheck delay after a holder's liveness file is
	// closed. The kernel sends the event before it releases the flock. The gap can be
	// much longer on a busy machine, so the delay doubles with each check.
	flockReleaseDelay = 100 * time.Microsecond
)

// timing holds the intervals that tests change.
type timing struct {
	ticket time.Duration // how long a ticket lasts without a refresh, at most
	claim  time.Duration // how long an offer lasts

	rival time.Duration // how long a grant waits for a later one in a neighbor to be given back

	cleanup time.Duration // how long a best-effort write waits for the database

	// The others set when a waiter checks the lock although no notification has arrived.
	first time.Duration // after it becomes the next in line; a shorter hold costs no check
	step  time.Duration // further back, for each position; those ahead may have died
	later time.Duration // at the latest
}

var defaultTiming = timing{
	ticket: 6 * time.Second,
	claim:  2 * time.Second,
	rival:  100 * time.Millisecond,
	first:  25 * time.Millisecond,
	step:   500 * time.Millisecond,
	later:  10 * time.Second,

	cleanup: time.Second,
}
