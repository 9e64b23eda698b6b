// Package conns decides when a client of a SQL server keeps or gives up a connection.
//
// # The problem
//
// A busy client needs a connection for each of its sqlstore.MaxCalls statements, and one or two for
// wake-ups. But a server allows a fixed number, which the locks share with the application. Suppose
// that 80 processes wait for one lock on a PostgreSQL server that allows 100. If each kept one
// connection for its polls and one for LISTEN, the application could not connect. Nor could the
// holder, if its connection broke, and it would then lose the lock.
//
// # The rule
//
// A client that only waits gives up its connections as the server fills. A client that holds a lock
// always keeps one. A waiter counts the connections in use every two seconds, against the limits of
// the server, the database and the role, and acts on the tightest limit:
//
//   - If more than half are in use, the server is crowded. The waiter closes its listener, and
//     polls until at most a quarter are in use.
//   - If also fewer than 20, or under a tenth, are left, connections are scarce. They are scarce
//     too after the server has refused one. For the next one to two minutes, the waiter then
//     disconnects: it polls once a second, and opens a connection for each poll. After refusals, it
//     waits up to 8 s between polls.
//   - A waiter keeps its connection again sooner only if at most half are in use and at least 20
//     are left. The count falls as soon as the waiters have left, so they would otherwise all
//     return together.
//
// With an application's pool, a waiter only closes its listener, because a client never closes the
// connections of that pool.
//
// Two more rules apply to waiters that disconnect. Their polls and refreshes take turns on one
// connection. And the first waiters of a queue that moves keep a connection, because nobody may
// pass them ([Keeping]). Each of those counts about once a second. It gives up its connection if
// the server refuses one, or if too few are left: 14, plus one for every four turns ahead of it.
//
// A holder protects its connection in one more way. Interrupting a statement closes its connection,
// and a full server may give the holder no other. So if a holder cancels a request that does not
// acquire, renew or release, such as a read of a value, the statement goes on until it is a second
// old ([Scarcity.Sparingly]). Such requests also run one at a time if a count that the program has
// asked for finds fewer than 20 connections left.
//
// # What it needs and decides
//
// A client has one [Scarcity]. It needs the backend's pool, and a [Sender] for its counts. The other
// packages tell it of waits, holds, moves in a queue, and the result of each request.
//
// It closes idle connections itself, and [Scarcity.Pace] delays periodic requests. The rest is an
// answer for others: whether to do without a listener ([Scarcity.IsCrowded]), whether to stay out
// of a line of notes ([Scarcity.Disconnects]), and whether MySQL's signals may have connections of
// their own ([Scarcity.HasRoom]).
package conns
