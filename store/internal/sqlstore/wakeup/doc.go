// Package wakeup keeps a client's waiters in line on a SQL server, and tells each when to try.
//
// # The problem
//
// Suppose that 80 clients want one lock. If all of them watched its row, each release would make all
// of them try to acquire it. A grant would cost statements for each client, and a distant one would
// never win. But PostgreSQL cannot notify a client through every pooler, and MySQL cannot at all.
//
// # The rule
//
// Every waiter has a ticket, whatever its kind, and tickets are served in order of arrival. One
// request, Stand, stores or refreshes a ticket, and reads the lock's row and the number of tickets
// ahead. A waiter sends it at least once a second, and that alone is correct. The rest makes it quicker:
//
//   - On PostgreSQL, a holder keeps its ticket until its release. Whoever leaves the line calls the
//     tickets whose turn has come: the first, the first readers, or the permits that fit.
//   - A holder may have no ticket, because a free lock costs none. So the first waiter also marks the
//     lock's row, whose release then notifies all listeners.
//   - A client that has just had a contended turn goes to the end, and its TryLock passes nobody. Any
//     other request for a plain mutex tries the lock first.
//   - A waiter that cannot be called polls, as on MySQL. It pauses until half of those ahead should be
//     gone, so the statements for a grant grow with the logarithm of the line's length (pace.go).
//   - Of its tickets for one name, a client reads the place of only the first, or of a few if they can
//     be granted together. One statement refreshes the others.
//
// The ticket of a failed waiter stops the line until it expires. That takes 3 to 4 s, so that a
// pause does not upset a promised order. A plain mutex promises none, so its ticket lasts only a
// second. An expired ticket has its place again once it is refreshed.
//
// No rule here affects exclusion or tokens. A waiter gets the lock only from the ordinary statements.
//
// # What it needs and decides
//
// A client has one [Line], whose goroutine also polls for the waiters of values. It needs the backend,
// its sender, and a group for that goroutine. It reads rows through the guard of package erasure, and
// wakes the waiters that must stay out. Package conns may slow its polls, and says whether it may listen.
//
// It decides when to poll, whom to wake, and the [Turn] of a request. It never acquires a lock: the
// woken caller does.
package wakeup
