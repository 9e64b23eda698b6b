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
// docs/migrate has the steps for each library. These cases are rare:
//
//   - With peers=python-redis-lock or peers=spring, Unlock notifies that library's waiters
//     in a second, best-effort request. Those waiters are not notified of an expiry, the
//     end of a minimum hold, or a revocation. In pub-sub mode, Spring's waiters therefore
//     sleep until their own timeout after a holder crashes.
//   - A revocation frees another library's lock if the key's value looks like that of a
//     known library; see README.md. Any other value needs --unrecognized or
//     RevokeOptions.Unrecognized.
//   - Some clients silently reacquire an expired lock when they extend it: redsync with
//     WithSetNXOnExtend, RedLock.net, redlock-rb without extend_only_if_locked, aioredlock,
//     go-zero, and redis-semaphore's RedlockMutex. They take only a free key, but data that
//     they read before the expiry may be stale.
//
// # Redisson's locks
//
//   - RFairLock and a mutex exclude each other, but Redisson's waiters sleep until the TTL
//     ends, and may never get a busy lock. MutexOptions.Fair has a separate queue.
//   - RSpinLock and a mutex exclude each other, but Redisson does not wake Holdfast's
//     waiters.
//   - A downgrade of a read-write lock works as in Java, or with Lease.Downgrade. An
//     upgrade returns ErrDeadlock instead of waiting forever. The readers of either library
//     can starve the other's writers. If an ACL user lacks the permissions for Redisson's
//     readers, the two libraries' readers exclude each other, and neither wakes the other's
//     waiters.
//   - You can remove tokens=redisson once Java no longer uses the names. Stop all clients
//     of those names first, or a fence can reject valid holders while both kinds run.
//   - If a client has already fenced with an epoch, no shared counter can reach its tokens.
//     Keep that epoch on all Holdfast clients, and add it in Java too: for epoch=1, fence
//     with token + (1L << 53), and for epoch=2 with token + (2L << 53). The class in
//     docs/migrate/java-fence.md leaves the epoch out of the counter.
//
// # Redisson's semaphores
//
// Permits are not shared with RSemaphore or RPermitExpirableSemaphore; README.md says why.
// Their calls correspond to these:
//
//   - acquire(n) and release are Do, or Acquire and then Lease.Unlock, which releases all
//     n. tryAcquire is TryAcquire or TryDo. A release without an acquire is not supported.
//   - A permit's lease time is SemaphoreOptions.TTL, which is renewed unless NoRenew is
//     set. updateLeaseTime is Lease.Extend.
//   - "holdfast show" replaces availablePermits. In place of addPermits or setPermits, pass
//     another limit once nobody holds or waits.
//
// If a short pause is acceptable, a migration can keep the name: stop the Java side, and
// delete Redisson's semaphore. While one library has the name, the other fails, Holdfast
// with ErrKind and Redisson with WRONGTYPE. Remove Java's trySetPermits and release for
// that name. A leftover call takes the name whenever Holdfast's semaphore is idle, and
// keeps the name until you delete the key.
//
// # Redisson's latches
//
// Either library can set a latch, count down and wait. trySetCount, countDown, await,
// getCount and delete are Set, CountDown, Wait, Count and Clear. Redisson's waiters do not
// poll, so they need the message on Redisson's channel.
//
//   - Clear also wakes Redisson's waiters. After Redisson's delete, Holdfast's waiters
//     proceed and Redisson's do not.
//   - If Redisson sets a latch again just after the latch has opened, a waiter of either
//     library can miss the opening. Use a new name for each round, or set the latch from
//     Holdfast.
//   - Wait and CountDown take a latch that nobody has set for open, because Redisson leaves no
//     trace of one that it opens. With peers=none they fail, as on other stores.
//   - The commands ls, show and unlock know only the latches that Holdfast has set, because
//     the others look like any stored number.
//   - In a cluster, Redisson cannot use a latch whose name has a hash tag.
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
//   - layout, prefix, tokens, token_ttl, peers, publish, replicas, replicas_timeout,
//     restart_pause and eviction, which set the fields of [Options]
//   - timeout, which limits each request
//   - password_file, sentinel_user and sentinel_password_file
//   - tls_ca, tls_cert, tls_key, tls_server_name and tls_insecure
//   - max_ttl and quarantine, for redlock
//
// The schemes valkey, valkeys and unix and the URL parameters of go-redis are accepted
// too; see "URLs of other clients" below. docs/stores/urls.md has the rules that all stores
// share, and docs/stores/redis.md the required ACL permissions.
//
// # Limits
//
// Redis can lose locks when it restarts, is flushed, evicts keys or fails over. The lease
// then ends, but others are kept out until it is unlocked; docs/stores/redis.md says how,
// and what still needs a fence. Locks expire by the server's wall clock, so a clock step
// changes their expiry.
//
// A call waits for its first pause after such a loss beyond its own limits, unless its context
// ends. If the server pauses again, the call can fail with ErrUnavailable. A client notices within
// a minute that a server has begun to evict, and protects each earlier lock from its next renewal.
//
// # Waiters after a loss of data
//
// A waiter that notices a loss of data stays out: it does not take the lock until the last holder
// must have stopped. A waiter usually stops staying out within a second once the erased mutex or
// writer has been released, or another client has acquired the lock. The waiter stays out for the
// whole time if that release got no reply at first, as when the server hangs before it loses its
// data.
//
// Ordinary restarts and failovers of Redis lose writes, and such a loss can look like a release.
// So if the holder places no stand-in, even a waiter can become a second holder in these cases:
//   - Another client has acquired the lock before the waiter has noticed the loss.
//   - Redis has loaded a snapshot that has the lock but lacks its renewals, so that the lock has
//     expired.
//   - The server has come back empty after an outage of more than 25 s. If another library held
//     the lock, the limit is 3 s.
//   - The waiter has missed a change of holder within the last second, and the earlier holder
//     releases late. This happens only if the earlier lock was removed without its client's
//     knowledge, or if a handle is released twice.
//
// # Proxies with several shards
//
// Stop the clients before you add a second shard. A client that has found a single server puts
// unrelated locks into one script. This matters if the proxy forwards INFO and accepts keys of
// several slots in one script.
//
// Keep the clocks of all shards and replicas synchronized. A client detects the failovers of only
// one shard. After a failover of another shard, tokens may decrease by as much as the new master's
// clock is behind.
//
// # Token counters
//
// With tokens=redisson, counters never expire, in any deployment. Every name leaves a key of about
// 100 bytes, even a name that Java never uses.
//
// In a cluster, token_ttl also limits how long a counter protects a lock whose slot has moved.
//
// # Your own client
//
// Any client type of go-redis v9 works except redis.Ring, where two servers could grant one lock.
// With v8 or another library, open a URL. Pass the client itself to [New], because a wrapper hides
// some features.
//
// # Errors and connections
//
// Lock retries temporary refusals such as LOADING and READONLY, but not permanent ones such as
// NOPERM. internal/rediserr/README.md says which are which.
//
// go-redis also logs connection failures to standard error, even if you use a URL. To silence those
// logs, call Disable in github.com/redis/go-redis/v9/logging.
//
// A client has up to five connections per server. It opens more while requests hang, and up to ten
// more under load if the server has plenty to spare. With Sentinel, add one connection for each
// sentinel, and one more. A job of "holdfast cron" has two or three connections, and waits for room
// on the server if INFO shows maxclients.
//
// # Redis Cluster
//
// A failed master's locks are available again after about twice cluster-node-timeout.
//
// While a slot moves:
//
//   - Read-write locks, semaphores and latches are refused. So are their renewals, and a long move
//     loses their leases.
//   - A free mutex that was used within token_ttl is unavailable until its token counter has moved.
//     Lock waits, and TryLock returns ErrRefused.
//   - On a node that evicts, all free mutexes are unavailable, and so are elections and jobs.
//   - With replicas, any lock that moves to a node without slots is refused.
//
// Set publish=both while you upgrade a cluster from Redis 6.2, or some waiters sleep until the TTL
// ends. Holdfast announces releases with SPUBLISH on Redis 7 and later, and otherwise with PUBLISH.
// Set publish=both also beside a Redisson that uses PUBLISH: one before 3.22, or with
// shardedSubscriptionMode set to OFF. python-redis-lock's waiters always sleep until the TTL ends
// in a cluster.
//
// # Waiting
//
// Waiters are normally served in order. Mutexes without Fair race for each release instead behind a
// sharding proxy, without SUBSCRIBE, and in a cluster that uses PUBLISH.
//
// Other libraries do not join Holdfast's queue, so Holdfast pauses now and then to let them in,
// even between Fair waiters. Those pauses do not help Redisson's fair lock.
//
// # A Sentinel failover without the script
//
// A client with a redis+sentinel URL pauses its requests during a plain SENTINEL FAILOVER, and
// calls wait within their usual time limits. A client that starts during the failover, with a round
// trip of about 100 ms or more to the sentinel that got the command, may still use the old master.
//
// Valkey's SENTINEL FAILOVER COORDINATED replies OK even if the sentinels' user on the servers
// lacks +failover, as an ACL from before Valkey 9 does. The master does not change, and the
// sentinels may put off an automatic failover for six minutes. Valkey's sentinel.conf lists the new
// permissions.
//
// # The script sentinel-failover.sh
//
// The script exits with 1 if a check failed, a replica did not catch up within three seconds, the
// sentinel refused, or no replica was promoted within four seconds. After a failover, it warns if
// the old master does not replicate within five seconds. It ignores Ctrl-C once it has begun.
//
// With min-replicas-to-write or replicas, writes need a working replica, so leases can end while
// one is missing. After the script, the old master is missing if it cannot log in. A replica that
// stalls until the script aborts is missing until it has loaded a full copy.
//
// # URLs of other clients
//
// These parameters of go-redis have an effect. In their durations, a plain number counts seconds.
//
//   - addr adds a cluster node or sentinel. Without master_name, it makes redis:// a cluster.
//   - master_name makes redis:// a list of sentinels. USER:PASSWORD@ then applies to them, and the
//     default port is 6379.
//   - skip_verify is the same as tls_insecure.
//   - dial_timeout limits connecting to one address. The default is half of timeout.
//   - db, username, password, client_name, conn_max_idle_time, conn_max_lifetime,
//     conn_max_lifetime_jitter, idle_timeout and max_conn_age work as in go-redis.
//
// All others, such as read_timeout, protocol, pool_size and read_only, have no effect.
//
// The URLs of redis-py, ioredis and node-redis work too. Parameters that only tune these clients
// have no effect, such as socket_timeout, health_check_interval, decode_responses, family and
// connectTimeout. ssl_ca_certs or ssl_ca_path, ssl_certfile, ssl_keyfile, ssl_min_version and
// ssl_cert_reqs work as in redis-py. The host name is checked unless ssl_cert_reqs=none turns off
// all checks.
package redisstore
