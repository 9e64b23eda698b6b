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
// Nothing is left of such a hold on the server, so the waiter remembers it. It keeps the highest
// token and expiry that it has seen in the row ([lastSeen]). A release keeps the row, and tokens
// only grow. So if the row is missing, has a lower token or belongs to another table, the hold was
// erased. The waiter then stays out: it refuses its own requests for an estimate of the holder's
// TTL, which is 1.5 times the most time that it has seen left. It writes nothing meanwhile, because
// the migration may still be running. If only the expiry is earlier than before, as after a
// restore, the waiter stays out once that expiry passes without a release.
//
// The cleanup also deletes rows, a minute after their last hold. A waiter that was paused could not
// tell that from an erasure. The table's floor, the highest token of all deleted rows, does not
// help, because any name raises it. So if a hold has over a minute left, its waiter writes a pin,
// at most once a minute. That is an extra row, which keeps the cleanup from deleting the lock's row
// (pins.go).
//
// A client that was not waiting has seen no state, and notices nothing. A waiter cannot tell an emptied
// table of shared holds from their release. On MySQL, it notices replaced tables only if the lock's
// row is missing or older.
//
// # What it needs and decides
//
// A client has one [Guard], which needs the backend and its sender. It must be told of each wait
// ([Guard.Watch]). Waiters read a lock's row through it, at least once a second, so that it can
// compare each result.
//
// It decides whether a request must check the row first ([Guard.BeforeTry]), and whether the client
// stays out ([Guard.Refusal]). For a holder that has lost its lock, [Guard.Erased] finds out whether
// the row was erased.
package erasure
