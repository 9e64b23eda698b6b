// Package redisstore stores locks in Redis 6.0 or newer, or in a compatible server.
//
// # Guarantees
//
// Acquire, renew and release are each one Lua script and use the server's clock. Every
// acquisition has a unique owner ID, so a delayed or repeated request cannot affect
// another hold. Tokens increase and are never below the server's clock, so they keep
// increasing if their counter is lost. A release notifies waiters by pub/sub. A waiter
// that misses the message retries when the holder's TTL expires.
//
// # Other libraries
//
// The default hash layout shares locks with Redisson, without configuration on either
// side. That includes read-write locks, which only this layout has, and latches. The string
// layout shares locks with clients that use SET key value NX PX, such as redsync,
// bsm/redislock and redis-py.
//
// # URLs
//
//	redis://USER:PASSWORD@HOST:PORT/DATABASE
//	rediss://USER:PASSWORD@HOST:PORT/DATABASE       TLS
//	redis+unix://USER:PASSWORD@/PATH/OF/SOCKET?db=DATABASE
//	redis+sentinel://USER:PASSWORD@HOST:PORT,HOST:PORT,HOST:PORT/MASTER/DATABASE
//	redis+cluster://USER:PASSWORD@HOST:PORT,HOST:PORT,HOST:PORT
//	redlock://USER:PASSWORD@HOST:PORT,HOST:PORT,HOST:PORT/DATABASE
//
// A redis+sentinel URL lists the sentinels of MASTER. A redis+cluster URL lists some
// nodes of a Redis Cluster. A redlock URL lists independent servers, a majority of which
// must grant each lock; see package quorum. The schemes rediss+sentinel, rediss+cluster
// and redlocks use TLS for all connections.
//
// USER, PASSWORD, PORT and DATABASE are optional. To keep credentials out of the process
// list, use password_file or the environment variables HOLDFAST_REDIS_USER and
// HOLDFAST_REDIS_PASSWORD. The query parameters are:
//
//   - layout, prefix, tokens, token_ttl, peers, publish, replicas and replicas_timeout,
//     which set the fields of [Options]
//   - timeout, which limits each request
//   - password_file, sentinel_user and sentinel_password_file
//   - tls_ca, tls_cert, tls_key, tls_server_name and tls_insecure
//   - max_ttl and quarantine, for redlock
//
// The schemes valkey, valkeys and unix and the URL parameters of go-redis are accepted
// too. See docs/stores/urls.md for details, and docs/stores/redis.md for the required ACL
// permissions.
//
// # Limits
//
// Redis can lose locks when it restarts without its data, is flushed, evicts keys or
// fails over. A holder notices at its next renewal, and a second client may acquire the
// lock before then. Locks expire by the server's wall clock, so a clock step changes
// their expiry.
package redisstore
