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
// Every guard refuses a lease that has ended, with the error of its method Check. A paused
// holder therefore gets [holdfast.ErrLost] more often than [ErrStale]. A [Token] never ends.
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
// # The start of a transaction
//
// This section and the next also apply to Python and Node. On MySQL and MariaDB, a fence
// is refused as late if one of these has happened in its transaction:
//
//   - A table was used before the first fence.
//   - Any SELECT has run since the previous fence, even one with FOR UPDATE.
//
// A lease may still repeat its own fence, and a session that is not at REPEATABLE READ
// may fence anywhere. The server does not show the level of a single transaction. If you
// raise that to REPEATABLE READ, a late fence refuses an old snapshot with the SQL state
// 40001, but may itself take the snapshot.
//
// PostgreSQL keeps no snapshot at its default level. At the higher levels, a fence takes
// the snapshot like any other query, and the server itself refuses an old snapshot.
//
// # SQL servers
//
// On MySQL and MariaDB, a fence sends SHOW SESSION STATUS, which needs no rights but
// can take a millisecond or more, above all on MariaDB.
//
// On PostgreSQL, a fence calls set_config to limit its own wait to 50 s, unless the session
// has a lock_timeout. A proxy may then stop sharing that connection.
//
// On Galera, a fence sends a few more statements than on MariaDB alone. Row locks do not
// reach the other nodes, so a holder on another node does not wait for an earlier holder.
// Galera instead aborts one of the two transactions with error 1213, at any statement or
// at the commit. A stale holder can get that error too.
//
// The fence has not run on the following products. These notes come from their
// documentation and source code.
//
//   - TiDB: a transaction has its snapshot from its start, so Do begins again after a
//     wait for another holder, and CheckTx fails with the SQL state 40001. CheckTx needs
//     TiDB 6.2 or later, for savepoints.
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
