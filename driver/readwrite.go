package driver

import "context"

// Downgrader is a Store with read-write locks. Its Profile lists the kinds Read and
// Write, and sets Queue or Fair.
//
// # Holds
//
// The kinds Mutex, Read and Write of one name are one lock with one sequence of tokens.
// Two Read holds are compatible, and every other pair conflicts. Each Read hold has its own
// owner, token and expiry, and no request for one hold changes another. A hold's token is
// greater than that of every conflicting hold before it.
//
// Requests of kind Read and Write always set Fair. They have no Block above 1 and no
// AtLeast, and their releases have no Rest.
//
// # The queue
//
// All kinds share the lock's queue. A fair request is granted if it conflicts with no
// hold and with no earlier ticket. A waiting writer therefore holds back the readers that
// arrive after it, and a waiting reader holds back later writers.
//
// Wait returns for every ticket that can be granted, so the readers at the front of the
// queue are woken together. Readers also become free to proceed when the ticket before
// them is released or expires.
//
// Busy describes one of the lock's holds, even if only a ticket is in the way. It
// describes the first ticket if there is no hold.
type Downgrader interface {
	// Downgrade atomically turns the Write hold h into a Read hold with the same owner,
	// token and expiry, and wakes the readers at the front of the queue. It ignores waiting
	// writers. It returns nil if the hold is already a Read hold. The errors are those of
	// Renew.
	//
	// The caller may never learn the outcome. It therefore passes the unchanged h, whose
	// Kind is still Write, to Renew and Release, which may run concurrently with Downgrade.
	//
	// A late Downgrade finds no hold after Release, and writes nothing. A late duplicate of
	// the owner's Try never makes the hold a Write hold again.
	Downgrade(ctx context.Context, h Hold) error
}
