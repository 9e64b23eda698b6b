// Package send runs a client's statements on a SQL backend.
//
// # The problem
//
// Suppose that a thousand goroutines each lock another name at the same moment. A statement for each
// would need a thousand connections, or wait for a thousand flushes to disk. One statement for all is
// cheap, but a single row that another transaction has locked would make all of them fail. And the
// tables may be missing at any time, because nobody has created them or a migration has dropped them.
//
// # The rule
//
// A client's statements follow each other, so that one connection serves them all (gate.go). Up to
// three run at once in these cases, and the further connections are closed two seconds later:
//
//   - Callers overlap, and the server has room.
//   - A caller has waited for 250 ms, and the server is not known to be crowded.
//   - A renewal or a release has waited for 250 ms, however full the server is. It may even be a
//     fourth statement, because the three may be on dead connections.
//   - The pool is the application's.
//
// Concurrent calls of one kind share a statement, so their cost does not grow with the number of
// holders (TestManyHoldersOfPermits). A [Batcher] sends a call at once if it is idle. Those that
// arrive in the meantime form the next batch.
//
//   - A batch is sorted by name, so that two batches cannot deadlock.
//   - Only an operation that had no effect is repeated. A batch that meets a locked row is split,
//     until that row fails alone.
//   - If a statement finds a lock held, that reply also answers the other owners' pending requests
//     for the lock. A statement has one request for each name, so a burst of TryLock would
//     otherwise take a round trip for each.
//   - The first request checks the tables and their version, and so does the next after one was
//     missing. Only a request that stores something creates them.
//
// A patient renewal waits for its reply until the lease ends. If another renewal times out meanwhile,
// the client closes the idle connections of its own pool, because each dead one would cost another
// timeout (silence.go). The patient renewal keeps its connection, in case the server is only slow.
//
// # What it needs and decides
//
// A [Sender] needs a backend and a group for its goroutines. A [Statement] gives it a batch method,
// and says which results must be repeated, so the sender need not know what a statement does.
//
// It decides when a statement runs, which calls share it, and whether a failed call may have been
// sent. It reports each result to package conns, and missing tables to [Sender.OnMissingTables].
package send
