// Package postgresstore stores locks in a table of a PostgreSQL database.
//
// Importing it registers the schemes postgres and postgresql with holdfast.Open:
//
//	postgres://USER:PASSWORD@HOST:PORT/DATABASE?sslmode=verify-full&table=SCHEMA.NAME
//
// The URL, the PG* variables and .pgpass mean what they mean to libpq and pgx. The first
// lock creates the tables; see [Schema] for a user who may not do that.
//
// A lock is a row that expires by the server's clock. It is tied to no connection, survives
// a restart of the server, and works through a pooler in transaction mode. Grants and renewals
// wait for the disk even if synchronous_commit is off. A release does not, so after a crash the
// lock can stay held until its TTL ends. The table's files reuse space but do not shrink.
//
// # URLs
//
// The scheme can also be postgresql+DRIVER, postgis, pgsql, pgx or pgx5, and may follow jdbc: or
// r2dbc:. Of several hosts, the first that accepts writes is used. HOLDFAST_POSTGRES_PASSWORD comes
// before libpq's sources of a password, and files follow the rules of [holdfast.Open].
//
//   - Without a schema in table, the tables are in the first schema of the search path. The first
//     lock creates a missing schema, unless another schema has lock tables; "holdfast init" then does.
//   - The tls_ parameters require TLS, and replace the ssl ones.
//   - ssl is an sslmode, false, or true, which means verify-full unless the URL has an sslmode.
//   - connect_timeout or connectTimeout gives the seconds for one address. The default is timeout,
//     or two thirds of it with several hosts.
//   - schema, currentSchema and ApplicationName mean what they mean to Prisma and JDBC.
//   - pool_max_conns, connection_limit, pgbouncer and other settings of a pool or driver have no effect.
//   - JDBC's other parameters are refused. So are hostaddr, requiressl, requirepeer, sslcrl, sslcrldir,
//     gssencmode=require and a range of TLS versions without 1.2 or 1.3, also in a variable or a
//     service file. An empty value in the URL, as in hostaddr=, overrides those.
//   - Any other parameter is sent to the server as a setting.
//
// # Connections
//
// A client has one connection, also for LISTEN. It opens up to two more for overlapping calls if the
// server has room, and for a renewal or a release that has waited for 250 ms. If all three are
// silent, a renewal tries a fourth. A holder always keeps one. An idle client closes its connection
// after a minute, or after 5 s if more than half of the server's are in use.
//
// Each running job of "holdfast cron" has one connection. Jobs wait while few connections are left,
// except behind a pooler.
//
// # Rare cases
//
// If the database has lock tables in several schemas and you share a pool, name the schema in
// [Options].Table. Otherwise, requests can fail with "all connections of the pool (4) are in use".
//
// If you move to a new server by logical replication, let no client use the subscriber before the
// switch, not even "holdfast doctor". The client's rows would stop the replication with a duplicate
// key.
//
// If a failover leaves two primaries, "holdfast doctor" reports that if the URL has both hosts.
//
// The table does not grow with old names: a row is deleted about 90 seconds after its last use.
package postgresstore
