// Package wakeup wakes the waiters of a SQL store, by polls, notifications and signals. All polls
// are sent from here.
//
// # The problem
//
// A waiter should try again as soon as its lock is free, and cost the server little until then.
// Suppose that a client waits for a thousand names. A poll of each every few milliseconds would
// overload the server, and one every second would leave the locks unused. PostgreSQL can notify a
// client, but not through every pooler, and MySQL cannot at all.
//
// # The rule
//
// Polls alone are correct, and each is shared by all waiters of a client. Notifications and signals
// only make a waiter quicker or cheaper, so losing one loses no wake-up.
//
// A [Poller] watches the rows of locks, and values. Its interval is half the time since the newest
// wait began, from 2 to 100 ms, and 100 ms for values. A poll is one statement for all names, or one
// per 500 on MySQL. On PostgreSQL, the waiters share one LISTEN connection, outside any pool. A name
// whose release will be notified is polled only once a second. Any role can listen, so a
// notification has only a hash of the name.
//
// A [QueuePoller] watches lines. A release wakes only the first waiter, or the readers at the
// front. Within two turns of the front, the others read the first 32 tickets every 2 to 100 ms. For
// a waiter further back, or a mutex in a crowd, the QueuePoller reads only the number of waiters
// ahead, and [line.View.Next] gives the pause. The limit of 100 ms is [line.MaxPoll].
//
// In a long line of short turns, a client closes its listener, because PostgreSQL wakes every
// listening session for each notification.
//
// # Signals on MySQL
//
// A holder takes a session lock named after a hash of its lock and owner ID ([SignalSender]), and a
// waiter blocks on it. Each side has one goroutine and one connection outside the pool, which end a
// few seconds after their last use. A waiter's statement blocks for up to a second at a time, and a
// client that closes meanwhile ends it with KILL QUERY.
//
//   - The end of a signal only starts a poll. It also ends with its session, so it proves neither a
//     release nor an intact row.
//   - Each hold has its own signal, so one that is left behind delays no later hold.
//   - A mutex or write lock has a signal from about 10 ms to 10 s after its grant. Longer holds,
//     such as a leader's, thus need no extra connection and no keep-alive.
//   - A client signals for up to 100 holds, and listens for one lock at a time.
//
// A client uses no signals on a user's own pool, on Galera, or behind a pooler that answers logins
// itself. It also uses none if over a quarter of the allowed connections are in use, or fewer than 20
// are left. It cannot see the limit of a TCP proxy, so allow five connections for each client there.
//
// # What it needs and decides
//
// The pollers need the backend, its sender, and a group for their goroutines. They read rows
// through the guard of package erasure, and wake a waiter that must hold off. Package conns may
// slow their polls to one every 1 to 8 s, and says whether a listener or a signal may have a
// connection.
//
// They decide when to poll, and whom to wake. They never acquire a lock: the woken caller does.
package wakeup
