// Package fairness limits a client to its share of a lock that clients without tickets wait for.
//
// # The problem
//
// A ticket is a place in the store's own queue. Clients without one race for a lock that becomes
// free, and the same one tends to win, because it is closer to the store or does not need to be
// woken. Suppose that one client locks and unlocks in a loop while another waits. The first has
// asked again before the second hears of the release, so the second may never get the lock.
//
// # The rule
//
// Each client restrains itself. It tracks its lead: the time for which it held the lock, minus an
// equal share of everyone's time. At a lead of 100 ms it yields. It then waits for 10 ms after each
// release before it sends a request. That ends when the lead is used up, when four grants in a row
// show no competition, or 2 s after its latest hold.
//
// The rule depends on what the store can tell:
//
//   - If the store cannot count waiters, as in Redis's string layout, the client instead pauses
//     once for 50 ms, so that polling clients find the lock free.
//   - If waiters poll, as on a SQL server without the table of tickets, the pause after the
//     client's own release outlasts the time between two polls. It is at least three quarters of the
//     hold, up to 150 ms.
//   - If the store counts the turns of other clients, as in Redis's hash layout, the client counts
//     each as no longer than its own turn, and no shorter than a quarter of its real length. A slow
//     client thus gets an equal number of turns but cannot monopolize the lock. Counting only time,
//     or yielding only after an unbroken run, would leave a slower client such as Redisson far
//     fewer grants.
//
// A client that has detached its hold does not learn how long that lasts, and so has no lead. Until
// its next grant, it waits for a random time of up to 10 ms after each release.
//
// # Crowds
//
// If each of 80 clients could run up a lead, the last would wait for many seconds. So if a store
// that gives plain mutexes no tickets reports eight or more waiters, a client also pauses for 25 ms
// once its consecutive holds have taken its share of half a second ([State.LimitTurn]). Only Redlock
// does so.
//
// # What it needs and decides
//
// The engine keeps a [State] for each contended mutex, and guards it with its own mutex. It reports
// each grant, each busy reply, each sign that the lock is free, and the end of each hold with the
// store's [driver.Released]. It passes the time as an argument, so a State reads no clock.
//
// A State decides one thing: how long the client's next request must wait ([State.Delay]). It never
// ends a hold. The engine does not delay a call that has a ticket, and keeps no lead for fair calls
// or other kinds of lock, whose order the store keeps.
package fairness
