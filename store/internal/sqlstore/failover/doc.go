// Package failover keeps a lock closed when another server takes over without its hold.
//
// # The problem
//
// A standby that replicates asynchronously lacks the latest grants and renewals. Once it is promoted,
// such a lock looks free while its holder works on. The standby cannot tell what it lacks: a primary
// that died at once and one that went on granting for a minute leave it the same data.
//
// # The rule
//
// One row of the lock table, [sqlstore.LifeName], names the server. Each grant statement tests that row,
// so there is no handshake and no state in a connection. A client that finds another server there
// rewrites the row, which begins a life with a pause. Holders read the row once a second, and package
// standin uses the pause to place their stand-ins.
//
// A missing row begins a pause only if the client has used the tables before, so new tables do not wait.
//
// An operator who frees a lock first leaves a pin, [sqlstore.RemovalName]. Its holder may not notice
// before the next switchover, and would then take the hold for a lost one.
//
// # What it needs and decides
//
// A client has one [Guard], which needs the backend and its sender. Each grant statement runs through
// [Guard.Grant], which begins a life if it must, and refuses during the pause. The Guard is also the
// [standin.Server] of the client's keeper.
package failover
