// Package pacer limits how many attempts to acquire a lock one client has in flight.
//
// # The problem
//
// On some stores, concurrent requests wait for each other, as they do on ZooKeeper's one ordered
// connection. Suppose that a program locks 200 names at once, and that the server needs 200 ms for
// each. If all attempts were sent, all but the first 15 would outlast their timeout of 3 s. Their
// retries would add to the server's backlog, and the renewals of held locks would wait behind it.
// No fixed limit suits every server, because a distant one needs many attempts in flight to be busy.
//
// # The rule
//
// An attempt, which is one call of Store.Try, needs a slot. If none is free, it waits in line in
// the client. Renewals, releases and waits need no slot. The number of slots is the limit:
//
//   - Each burst starts from the limit that the store asks for, because the server may have become
//     slow since the last one. A limit that timeouts have just cut stays cut.
//   - Replies add slots while some are needed, and the slots are taken back if the latency grows
//     with them. A server with a long latency needs more slots, and a saturated one fewer. Only a
//     trial tells them apart, and a server can change at any time. The formulas are in limit.go.
//   - If a quarter of the time goes to timeouts, the limit is cut to a quarter, but not below four.
//   - The requests for one name can hang. So an attempt for a name with none in flight may exceed
//     the limit, while fewer than four names, and fewer than the limit, have attempts in flight.
//
// The attempts that wait follow these rules:
//
//   - An attempt's timeout counts from the store's latest reply, or from its arrival if that is
//     later. A line that moves is no outage, and a silent store fails all calls as soon as it would
//     without a line. Nor does time in a moving line count against Patience, the time for which a
//     call tolerates an unavailable store. Neither does the attempt's wait behind others in the
//     server, unless the attempt fails.
//   - TryLock, and a call whose Wait has passed, have priority: they stay in line only within one
//     timeout of their start, because they promise to return by then.
//   - There are three lines, which take turns: for calls with priority, for attempts with a ticket or an
//     earlier failure, and for first attempts. Other clients wait behind a ticket, and no sort of
//     call may starve another.
//   - If the first in a line has too little time left, by its timeout or its caller's deadline, the
//     last goes first. Under overload, every attempt would otherwise fail just before its reply.
//   - If an attempt cannot reach the store, and no other in flight gets a reply, all that wait fail
//     with its error.
//
// # What it needs and decides
//
// A [Pacer] needs a [Config], and a [driver.Pacer] that names the first limit. The engine has no
// Pacer for other stores. For each attempt, it calls [Pacer.Enter], and then [Slot.Wait] if the
// slot is in line. Unless Slot.Err is then set, it sends the request with [Slot.Deadline], and passes
// the result to [Slot.Record]. It ends with [Slot.Leave].
//
// The Pacer decides when an attempt is sent, by when it must be answered, and whether it fails
// unsent. It sends nothing and retries nothing, and the engine chooses the line. The limit is not
// in the store, because the wait must end before the engine sets Request.NotAfter and reads the
// send time, from which a lease's deadline counts.
package pacer
