// Package fence protects a resource from former holders of a lock.
//
// A process can pause, lose its lock, and then write as if it still held it. Only the
// resource can reject that write. A guard stores the greatest fencing token that it has
// seen for each lock name, and rejects smaller ones with [ErrStale].
//
// Send reads through the guard as well as writes. A guard learns of a new holder only
// when that holder first uses it. After an unguarded read, the former holder can still
// write, and the new holder then overwrites that update.
//
// Choose the guard by where the data is. The lock can be in any store.
//
//   - [SQL.Do] guards a transaction in PostgreSQL, MySQL, MariaDB or SQLite.
//   - [SQL.CheckTx] guards a transaction of GORM, ent, go-zero, sqlx or bun.
//   - [github.com/holdfast-go/holdfast/fence/pgxfence] guards a pgx transaction.
//   - [github.com/holdfast-go/holdfast/fence/redisfence] guards Redis commands and scripts.
//   - [Handler] guards an HTTP handler, and [Client] sends it the token.
//   - [Memory.Run] and [SQL.Run] guard any function.
//
// Those calls are the writer's form, for the lease of a mutex or of a write lock. With a
// read lock, use the reader's form, whose name starts with R, such as [SQL.RDo]. It rejects
// only a token below that of a writer, so concurrent readers pass in any order. A writer's
// token must not be below that of any writer or reader.
//
// A guard accepts the same token any number of times, so it does not detect repeated
// requests. An invalid argument is reported as holdfast.ErrInvalid. This package links
// no database driver.
//
// A paused holder gets [holdfast.ErrLost] more often than [ErrStale], because its canceled
// context usually stops it first.
//
// # Readers
//
// You choose the form. [SQL.CheckTx] refuses a read lease. The other calls of the
// writer's form accept a read lease, and then reject earlier readers. Readers record
// their tokens, so they need the primary server. On HTTP, mount [RHandler] on the routes
// that change nothing, with the same guard as [Handler].
//
// # Other resources
//
// In an object store with conditional writes, store the token with the object before
// using its data. Make each write conditional on the version whose token you checked.
//
// For a device or mail server that cannot compare tokens, call the lease's Check just
// before the effect. The process can still pause between the two.
//
// # Late fences on MySQL
//
// A fence is late if it does not stand at the start of its transaction. This section and
// the next also apply to Python and Node. On MySQL and MariaDB, two holders of different
// locks can get the same seat from this transaction. To prevent that, move the fence
// above the first INSERT.
//
//	BEGIN
//	INSERT INTO log VALUES ()                     -- makes the fence late
//	(the fence)                                   -- takes the snapshot
//	SELECT id FROM event WHERE id = 1 FOR UPDATE  -- waits for another sale to commit
//	SELECT COUNT(*) + 1 FROM seat                 -- misses that sale
//	INSERT INTO seat VALUES (that number)
//	COMMIT
//
// Each of these makes a fence late:
//
//   - The transaction has used a table before its first fence.
//   - The transaction has run any SELECT since the previous fence, even one with FOR
//     UPDATE.
//   - The transaction has used an Aria table.
//
// A late fence makes a plain read, because the server has no other way to show an old
// snapshot. If another holder of the lock has written since the transaction's snapshot,
// the fence fails. If there is no snapshot yet, the late fence takes it, so later reads
// can miss commits that they would otherwise see. READ COMMITTED keeps no snapshot.
//
// In the following cases, a late fence still rejects a stale token, but does not notice
// an old snapshot:
//
//   - The write was made with the lease's own token.
//   - The function that is passed to lease.fence in Python or Node returns one row or one
//     value, and not all rows. The client warns of that.
//   - The fence's statements are prepared, and the server is Oracle's MySQL, which cannot
//     prepare a savepoint. Node warns of that. Pass mysql2's connection in place of a
//     function that calls execute. With Prisma, pass the innermost transaction itself,
//     and use a version that has nested transactions.
//   - The fence is a second one inside [SQL.Do], and the guard lacks
//     SQLOptions.SeveralLocks. This affects the guard's first such fence, and the
//     transactions that began before it. The guard logs one warning, even if that fence
//     is not late.
//
// An adopted lease has the token of the holder before it. The adopter's first fence
// therefore counts a write with that token as another holder's write. In Go, that works
// only if you pass the lease itself, and not a handle or a [Token].
//
// PostgreSQL keeps no snapshot at its default level. At the higher levels, a fence takes
// the snapshot like any other query, and the server itself refuses an old snapshot.
//
// # SQL servers
//
// On MySQL and MariaDB, a fence can send SHOW SESSION STATUS, which needs no rights but
// can slow the fence, above all on MariaDB.
//
// On Galera, a fence sends a few more statements than on MariaDB alone. Row locks do not
// reach the other nodes, so a holder on another node does not wait for an earlier holder.
// Galera instead aborts one of the two transactions with error 1213, at any statement or
// at the commit. A stale holder can get that error too.
//
// The fence has not run on the following products. These notes come from their
// documentation and source code.
//
//   - TiDB: a transaction has its snapshot from its start, so Do can lose the update of a
//     holder that it waits for. Use CheckTx, which refuses that snapshot. It needs TiDB
//     6.2 or later, for savepoints.
//   - Aurora MySQL with write forwarding has no savepoints. Connect to the writer, or use
//     Do.
//   - ProxySQL: its rules must send SELECT … FOR UPDATE and SHOW SESSION STATUS to the
//     writer, and keep a transaction there.
//   - MaxScale probably cannot replay a fenced transaction after a failover, because the
//     fence reads the session's ID.
//   - Vitess: with several shards, a late fence may miss an old snapshot, because SHOW
//     SESSION STATUS goes to any shard.
//   - CockroachDB: the guard cannot create its table, because the server refuses COLLATE
//     "C".
package fence
