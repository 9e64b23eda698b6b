// Package erasure reads the rows of locks, and keeps a client out if a hold may have been erased.
//
// # The problem
//
// An application's tools can drop, empty or replace the lock tables while a lock is held. Suppose
// that one process holds a lock, a second waits for it, and a migration recreates the tables. The
// lock now looks free, but the first process works on until its next renewal or its deadline. If the
// second took the lock, both would work at once.
//
// # The rule
//
// Nothing is left of such a hold on the server, so the waiter remembers it. Its sighting of a lock
// has the highest token and expiry that it has seen in the row. A release keeps the row, and tokens
// only grow. So if the row is missing, has a lower token or belongs to another table, the hold was
// erased. The waiter then holds off: it refuses its own requests for the holder's TTL. It writes
// nothing meanwhile, because the migration may still be running. If only the expiry has moved back,
// the waiter holds off unless it sees the hold released.
//
// The cleanup also deletes rows, a minute after their last hold. A waiter that was paused could not
// tell that from an erasure, and the table's token floor does not tell, because any name raises it.
// So a waiter pins the row of a hold that has over a minute left, at most once a minute (pins.go).
//
// A client that was not waiting has no sighting, and notices nothing. A waiter cannot tell an emptied
// table of shared holds from their release. On MySQL, it notices replaced tables only if the lock's
// row is missing or older.
//
// # What it needs and decides
//
// A client has one [Guard], which needs the backend and its sender. It must be told of each wait
// ([Guard.Watch]). Waiters read a lock's row only through it, so that it can compare each result.
//
// It decides whether a request must look at the row first ([Guard.BeforeTry]), and whether the client
// holds off ([Guard.Refusal]). For a holder that has lost its lock, [Guard.Vanished] finds out whether
// the row was erased.
package erasure
