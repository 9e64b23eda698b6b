// Package line decides the next step of a waiter on a SQL server. It sends nothing.
//
// # The problem
//
// A SQL server cannot wake one waiter of many. Suppose that 80 clients want one lock. If all of them
// watched it, each release would make all of them read its row and try to acquire it, so each grant
// would cost statements for each client.
//
// # The rule
//
// Only the first waiters watch the lock. The others read their place in line: one statement returns
// the lock's row, and counts up to 256 waiters ahead. They then pause until about half of those
// should be gone, for at most 100 ms among the first eight and 500 ms further back. The statements
// for a grant thus grow with the logarithm of the line's length.
//
// There are two kinds of line. Fair calls, readers, writers and calls for permits store a ticket. A
// line of tickets is binding: nobody passes a ticket that conflicts with the request. Within two
// turns of the front, a waiter reads the first tickets in place of its count.
//
// A mutex without Fair takes a ticket only behind readers. Otherwise it stores a note, which shows
// that it waits. A line of notes is advice: it decides when a waiter tries again. A first request,
// such as that of TryLock, ignores the line, except that a client that has just contended for the
// lock follows the last rule below. A mutex that contends for a lock reads its place once a second,
// and follows these rules:
//
//   - Up to eight clients race, which means that all watch the lock and try when it is free. Notes
//     would cost them two more commits for each grant.
//   - Behind eight notes, a waiter is in a crowd. It stands in line, and writes its note at once.
//     Only the first two of a crowd race, so that a late or failed one leaves no gap.
//   - A newcomer, whose client has not just had a turn, races six times before it stands in line. An
//     occasional call with a short Wait would otherwise never reach the front.
//   - A waiter passes those ahead if they leave the lock unused or to others for longer than a
//     grace, which grows with their number. After its grant, it shortens their notes until they no
//     longer count, so failed waiters delay the line once. Live ones write their notes again, and
//     keep their places.
//   - Behind a hold of over a second, all race. A take-over then waits for nobody, and so few races
//     cost no more than the polls.
//   - All give way, for up to a second, to a waiter that came 3 s earlier, because a distant client
//     loses every race.
//
// No rule here affects exclusion or tokens. A waiter gets the lock only from the ordinary statement.
//
// # What it needs and decides
//
// A [Progress] follows one waiter's reads of its place, and a [Contender] adds what a mutex without
// a ticket needs. Both return a [View], which is a plain value. [View.Next] turns that into a step
// and a pause: read the place again, read the front, watch the lock's row, or acquire. Package
// wakeup takes the step. A contender also needs the two functions of [Contenders].
//
// # Measurements
//
// The comments of the rules give their effects. Unless a comment names a server, its figures are from
// the simulated fleet of locks/fleet_test.go, with and without that one rule. The fleet has 40
// clients unless stated, and turns of 5 ms that vary by a quarter. Before you add a rule, show a
// simulation that fails without it.
//
// With 80 clients, the line itself costs 18 statements for a grant, and the longest wait is 3.0 s.
// Waiters that sit out at random cost 54, and wait up to 5.4 s.
//
// Three rules show little effect alone: [View.Quick], leftBehind in [Contender.Passed], and the
// latency in the grace. Without all three, 80 clients on PostgreSQL made 78 grants a second in place
// of 86, with 1 ms each way and flushed commits.
package line
