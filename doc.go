// Package holdfast provides distributed locks. A mutex has one owner at a time across all
// goroutines, processes and machines that share a store.
//
//	locks, err := holdfast.Open(ctx, "sqlite:", nil) // the program imports sqlitestore
//	if err != nil {
//		return err
//	}
//	defer locks.Close(context.WithoutCancel(ctx))
//
//	err = locks.Do(ctx, "lock:invoice:42", func(ctx context.Context, lease *holdfast.Lease) error {
//		return charge(ctx, lease.Token()) // ctx is canceled if the lock is lost
//	})
//
// # Where to start
//
// Most programs need only these names:
//
//   - [Open] returns a [Client] for a store's URL. Open one, share it, and end it with [Client.Close].
//   - [Client.Do] waits for a lock, runs a function and releases the lock.
//   - [Client.TryDo] returns [ErrHeld] instead of waiting.
//   - [Client.Mutex] takes [MutexOptions], such as a limit for the wait, and has its own [Mutex.Do].
//   - A [Lease] is the function's hold on the lock. Do returns [ErrLost] if that hold was lost.
//   - A guard from package [fence] makes a database reject the writes of a former holder.
//
// The [guide] takes a service to production. A lock name is 1 to 1,024 bytes of UTF-8 without
// control characters. Braces must form a non-empty {tag}; see [driver.CheckName]. On Redis a
// name is a key, so it must differ from the keys of your data.
//
// # Stores
//
//   - [memstore] excludes the goroutines of one process that share a client ("memory:")
//     or a store name ("memory:jobs"). It suits tests and single-process programs.
//   - [sqlitestore] ("sqlite:") excludes the processes of one machine and needs no server.
//   - [redisstore] ("redis://HOST") excludes all clients of a Redis server, Sentinel group,
//     Cluster or Redlock quorum. It can share locks with Redisson, redsync, redis-py and
//     other libraries.
//   - [postgresstore] ("postgres://HOST/DATABASE") and [mysqlstore] ("mysql://USER@HOST/DATABASE")
//     keep locks in a table. A held lock needs no connection.
//   - [zkstore] ("zookeeper://HOST/PATH") can share locks with Curator, kazoo and zk.Lock.
//   - [etcdstore] ("etcd://HOST") can share locks with concurrency.Mutex and etcdctl lock.
//   - [k8sstore] ("kubernetes://NAMESPACE") can share Leases with client-go's leader election.
//   - [s3store] ("s3://BUCKET/PREFIX") and [mongostore] ("mongodb://HOST/DATABASE") keep locks in a
//     bucket or a collection.
//
// Each store package has New, which takes options, and Open, which takes a URL. [Open]
// selects an imported store by the URL's scheme. To write a store, see packages [kvstore]
// and [driver].
//
// # Leases
//
// A holder that crashes must not block everyone else, so the store keeps a lock only for
// a TTL, by default 30 s or Options.TTL. The client renews the lock every third of the TTL while its
// [Lease] is held. The lock becomes free when [Lease.Unlock] releases it or when it
// expires. The SQLite store also frees it when the holder's process exits, and
// ZooKeeper when the holder's session ends.
//
// Prefer [Client.Do] and [Mutex.Do], which acquire the lock, run a function, release the
// lock and report a loss. After [Mutex.Lock] or [Mutex.TryLock], call Unlock once, from
// any goroutine, and check its error: a deferred Unlock discards the report of a loss.
//
// A lock does not make a job run only once. A short job that starts on three machines
// runs three times in a row. [Once] prevents that for a tick of a schedule, or for a period.
// For a lasting guarantee, record under the lock that the job is done.
//
// # Kinds of locks
//
// A [Mutex] has one holder. An [RWMutex] has any number of readers or one writer. A
// [Semaphore] has holders up to a limit. Each holder has a lease of its own. A [Multi] locks
// several names together.
//
// An [Election] chooses a leader and publishes its address. A [Once] runs a job once per
// [Tick] or period. A [Latch] waits for a number of events. [Lease.Detach] and [Client.Adopt] hand
// a mutex to another process. The [guide to kinds] lists those that each store supports.
//
// # Losing a lock
//
// If the store loses a lock, as in a failover, or an operator frees it immediately,
// another owner can acquire it before the holder finds out, usually at its next renewal.
// Only fencing tokens protect a resource then.
//
// If renewals fail, the lease ends before the lock expires in the store. This needs no
// network, because the deadline is on the holder's clock:
//
//	deadline = sent + TTL − margin
//
// Here sent is when the last confirmed acquire or renew request left this machine. The
// margin allows for clock drift (Options.Drift) and gives the holder time to stop
// (MutexOptions.Margin). The client does not release the lock until Unlock is called.
//
// A paused process cannot react to anything. When it resumes, [Lease.Check] and the Err
// method of the lease's contexts read the clock and are correct immediately; a Done
// channel may lag by a few milliseconds. The process can still be paused between a check
// and the write that follows it. Only the resource can reject such a write.
//
// # Fencing
//
// [Lease.Token] grows with each acquisition of a lock. The protected resource stores the
// greatest token that it has seen and rejects smaller ones. It must do so for reads as
// well as writes, or a former holder can write between the new holder's read and write.
// Package [fence] has guards for SQL, Redis and HTTP.
//
// Tokens of different locks are not comparable.
// The [guarantees] list the faults that each store's tokens survive.
//
// # Waiting
//
// The context given to Lock limits only the wait, as with [net.Dialer]. The context given
// to Do limits the wait and the work. The options Wait, MaxWaiters and Patience limit the
// waiting time, the length of the queue and the length of a store outage.
//
// The goroutines of one client wait in a first-in, first-out queue and share one request
// to the store. A lock that is held only briefly may pass between them without a request;
// see MutexOptions.NoHandoff. Clients take turns, but only MutexOptions.Fair promises the
// order of arrival across them.
//
// A canceled call returns at once. If the store grants the lock afterwards, the client
// releases it in the background. If that fails, the lock expires after one TTL.
//
// # Contexts
//
// The contexts from [Lease.Context], [Lease.Bind] and Do are canceled when the lease
// ends, and [context.Cause] returns the reason. They also carry the lease, which
// [FromContext] returns.
//
// Locking the same name again with such a context returns [ErrDeadlock] instead of
// waiting forever. MutexOptions.Reentrant allows the nested call. Goroutines that share
// the context then share the lock and no longer exclude each other, so start background
// work with [WithoutLeases]. Calls that wait for each other's locks under such contexts
// are reported; see [Client.Deadlocks].
//
// # Errors
//
// Use [errors.Is] to tell errors apart:
//
//	the lock is held           ErrHeld (see HeldError), ErrDeadlock, ErrTooManyWaiters
//	the run was skipped        ErrNotDue (see NotDueError)
//	no attempt is left         ErrExhausted (see ExhaustedError)
//	the lease has ended        ErrLost, ErrMaxHold, ErrNoProgress, ErrRevoked, ErrNotHeld
//	the store did not reply    ErrUnavailable
//	the store refused          ErrRefused, ErrKind, ErrCorrupt
//	too few servers confirmed  ErrNoQuorum, ErrNotReplicated
//	the outcome is in doubt    ErrUnknown
//	the call is not valid      ErrInvalid, ErrClosed
//
// Every error matches one of these, unless it reports that the caller's context is done.
// If acquiring fails, the caller holds nothing. A lost lock is never reported as
// context.Canceled.
//
// # Operations
//
// [Client.Ping] is a health check. [Client.Holder] and [Client.Holders] show who holds
// locks, [Client.Waiters] shows who waits, and [Client.Revoke] revokes a hold.
// [Client.Records] lists leaders, last runs and latches. [Client.Diagnose] finds store
// settings that could lose or refuse locks. Options.Observer receives events, and
// Options.Monitors turns them into metrics, traces and logs. Package console shows the
// locks in a browser.
//
// A client uses three goroutines for timers and a few for requests in flight, however many
// locks it holds. On ZooKeeper, etcd and a quorum, each awaited lock or fair call adds one,
// as does each waiting call of an RWMutex on ZooKeeper. On Kubernetes, S3 and MongoDB, each of
// those adds one or two. So does each election that it leads or observes, and each latch that
// it awaits. One more looks for deadlocks while nested calls wait. [Client.Close] stops them all.
//
// # Other packages
//
// Package [github.com/holdfast-go/holdfast/holdfasttest] has clients with injectable faults for
// your tests. The packages below test, scripts and examples, and those named cases or integration,
// are Holdfast's own tests and tools. They are no API, and may change in any release.
//
// [fence]: https://pkg.go.dev/github.com/holdfast-go/holdfast/fence
// [memstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/memstore
// [sqlitestore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/sqlitestore
// [redisstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/redisstore
// [postgresstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/postgresstore
// [mysqlstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/mysqlstore
// [zkstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/zkstore
// [etcdstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/etcdstore
// [k8sstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/k8sstore
// [s3store]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/s3store
// [mongostore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/mongostore
// [kvstore]: https://pkg.go.dev/github.com/holdfast-go/holdfast/store/kvstore
// [guide]: https://github.com/holdfast-go/holdfast/blob/main/docs/guides/library.md
// [guide to kinds]: https://github.com/holdfast-go/holdfast/blob/main/docs/guides/kinds.md
// [guarantees]: https://github.com/holdfast-go/holdfast/blob/main/docs/reference/guarantees.md
package holdfast
