// Package queue writes the tickets and notes of waiters on a SQL server, and reads who is ahead.
//
// # The problem
//
// A lock's row says who holds it, but not who came first. A stream of readers could therefore keep a
// writer out for ever, and an operator could not see who waits. A stored queue solves that, but a
// waiter that is killed cannot remove its entry, and those behind it would wait for ever.
//
// # The rule
//
// Each waiter has a short-lived row, which its client refreshes in the background, with one statement
// per 500 rows. Failed waiters therefore expire together (TestDeadWaitersExpireTogether and
// TestFailedWaiters).
//
// Fair calls, readers, writers and calls for permits store a ticket, and may acquire only if no
// conflicting ticket is before it. A mutex takes a ticket once it finds readers, and otherwise ignores
// the queue. A ticket lasts for 4 s, or for 3 if the lock's TTL is below 4. Its client refreshes it
// once a second, and deletes it on a grant or cancellation.
//
// A mutex without a ticket leaves a note after about a second. The note lasts for 10 s, and its
// client refreshes it every 4 s. It binds nobody: operators see it, and package line takes it as
// advice. Notes are in the table of tickets, under a name that no lock can have.
//
// Tickets decide only who may send a request. The backend checks the holder and a semaphore's limit
// again, so a lost ticket or an outdated read cannot break exclusion.
//
// # What it needs and decides
//
// [Tickets] and [Notes] need the backend's statements for the queue, a sender, and a function that
// delays refreshes while connections are scarce. Tickets decides which rows to refresh, and wakes
// the waiters of a batch in which a ticket is missing. Package announce decides when Notes writes.
//
// [ReadFronts] and [ReadSemaphores] need only a backend. The latter also returns the permits of
// expired holds to their semaphore. A [Semaphore] decides which requests fit beside the holds and
// the earlier tickets.
package queue
