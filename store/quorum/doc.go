// Package quorum keeps locks on a majority of independent stores, called nodes. It
// implements Redlock, as the Redis documentation describes it, and adds increasing
// fencing tokens and a quarantine for nodes that restart.
//
//	locks, err := quorum.New([]driver.Store{a, b, c}, nil)
//
// A quorum needs an odd number of nodes, at least three. No node may replicate
// another, and no single fault should stop a majority.
//
// # Guarantees
//
// While a minority of the nodes is down, paused, partitioned or restarting, locks can
// be acquired, renewed and released, and each has at most one holder. A grant's token
// is greater than those of all grants that returned before it was requested. A slow
// node does not delay a call that a majority can decide without it.
//
// # Quarantine
//
// A node that restarts may have lost its votes, so it does not vote for
// [Options].MaxTTL. This also applies to the first start of a deployment; see
// [holdfast.Client.Init]. MaxTTL in turn limits how long a lock can be held without a
// renewal.
//
// # Limits
//
// Nodes expire holds by their own clocks. A second holder can start if forward clock
// steps leave the first with less than a majority. One step is enough if the hold is
// on a bare majority, as during a partition. A holder that is paused past its deadline
// can also overlap with the next, so the protected resource should check the token.
// docs/stores/redlock.md says how to run a quorum of Redis servers.
//
// Semaphores and read-write locks are not supported. Different holders can have
// different majorities, so the counts on the nodes do not bound the total. Elections
// are supported if all nodes keep values. Runs per period, latches and detached leases
// are not, because they need an atomic update.
//
// # Preparing and running Redis nodes
//
// To prepare the servers from Go, open the client with Options.NoPing and call Client.Init.
//
// "holdfast init --new-quorum" exits with 69 if any server does not reply, and with 77 if any
// server has been in use.
//
// If a node restarts while another is unreachable and may know a higher token, the quarantine can
// last another MaxTTL.
//
// A client that crashes while it acquires a lock can block that lock until its votes expire, and is
// shown as the holder.
//
// If servers lose their data, an observer of an election may see no leader for up to 30 s.
//
// In the string layout, a node's user also needs HGET and HSET, or token counters stay for 24
// hours.
package quorum
