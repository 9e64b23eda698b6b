// Package quorumline decides which of a quorum's waiters asks for the lock next.
//
// # The problem
//
// A quorum has no queue, because requests reach its nodes in different orders. If each release woke
// all of 80 waiters, they would split the vote again and again, and a grant would cost over 600 requests.
//
// # The rule
//
// Waiters stand in a line on one node, ordered by the start of their waits. The line is only advice.
// Votes alone grant the lock, so a line that is lost, doubled or ignored costs only speed.
//
//   - The head watches the lock, and proposes when it may be free. When it leaves the line, the
//     node calls the next two waiters.
//   - The second watches the lock too, and polls the line 15 ms after a release. So it takes
//     over from a head that has failed or is far away.
//   - The others poll the line every 300 ms. If neither the head nor the holder has changed, they
//     stop that, and next poll 300 ms after a release. So a long hold costs no requests.
//   - Whoever then finds the same head and a free lock, and again 15 ms later, proposes. If it wins,
//     it removes all who stand before it. Those that are alive return with their next poll.
//
// A place never expires by itself, so the order survives a hold of any length. The waiter knows when
// it began, so the order also survives the loss of the node.
//
// # Those outside the line
//
// TryLock, other libraries and older versions race for the lock. They pause for a random time after a
// release. So does the head, but the longer the line, the shorter its pause. That leaves a racer the
// share of a waiter in the line.
//
// A waiter races too:
//
//   - in the last second of its wait, because its turn may come too late. A shorter wait takes no place.
//     Moving such calls ahead would let a stream of them keep patient ones out.
//   - if no node keeps its place.
//   - if others get the lock before a head that is a second old.
//   - beside a library that publishes no releases, which one poller would be slow to find.
//
// # What it needs and decides
//
// A node keeps lines with a [Board]. The quorum has a [Place] for each waiting owner, and passes it
// each [Refusal]. The Place decides one thing: when the owner proposes again.
package quorumline
