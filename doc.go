// Package holdfast provides distributed locks. Most programs need only these six things:
//
//   - [Open] returns a [Client] for a store's URL. Open one, share it, and end it with [Client.Close].
//   - [Client.Do] waits for a lock, runs a function and releases the lock.
//   - [Client.TryDo] returns [ErrHeld] instead of waiting.
//   - [Client.Mutex] takes [MutexOptions], such as a limit for the wait, and has its own [Mutex.Do].
//   - A [Lease] is the function's hold on the lock. Do returns [ErrLost] if that hold was lost.
//   - A guard from package [fence] makes a database reject the writes of a former holder.
//
// For example:
//
//	locks, err := holdfast.Open(ctx, "sqlite:", nil) // the program imports store/sqlitestore
//	if err != nil {
//		return err
//	}
//	defer locks.Close(context.WithoutCancel(ctx))
//
//	err = locks.Do(ctx, "lock:invoice:42", func(ctx context.Context, lease *holdfast.Lease) error {
//		return charge(ctx, lease.Token()) // ctx is canceled if the lock is lost
//	})
//
// The [guide] takes a service to production, and says what to do about each error. The [stores] are
// Redis, Redlock, PostgreSQL, MySQL, SQLite, ZooKeeper, etcd, Kubernetes, S3, MongoDB and memory.
// Each has a package below store, which the program imports.
//
// A lock name is 1 to 1,024 bytes of UTF-8 without control characters. Braces must form a non-empty
// {tag}. On Redis a name is a key, so it must differ from the keys of your data.
//
// # Leases
//
// The store keeps a lock only for a TTL, by default 30 s, so a holder that crashes blocks nobody for
// longer. The client renews the lock every third of the TTL. If renewals fail, the lease ends
// before the lock expires, on the holder's own clock.
//
// Prefer Do, which releases the lock and reports a loss. After [Mutex.Lock], check the error of
// [Lease.Unlock]: a deferred Unlock discards that report.
//
// A process can be paused between a check of its lease and the write that follows. Only the resource
// can reject that write, by its [Lease.Token]. It must fence reads too, or a former holder can write
// between the new holder's read and write. The [guarantees] list the faults of each store.
//
// # Kinds of locks
//
// A [Mutex] has one holder, an [RWMutex] any number of readers or one writer, and a [Semaphore]
// holders up to a limit. A [Multi] locks several names together. An [Election] chooses a leader, a
// [Once] runs a job once per [Tick] or period, and a [Latch] waits for a number of events.
// [Lease.Detach] hands a mutex to another process.
//
// # Waiting and contexts
//
// The context given to Lock limits only the wait. The context given to Do limits the wait and the
// work. A canceled call returns at once, and the client releases a late grant in the background.
// The goroutines of one client wait in order. Only MutexOptions.Fair promises an order across clients.
//
// The contexts from Do, [Lease.Context] and [Lease.Bind] are canceled when the lease ends, and
// [context.Cause] returns the reason. They also carry the lease, so locking the same name with one
// returns [ErrDeadlock] instead of waiting forever. Start background work with [WithoutLeases].
//
// # Other packages
//
// Package holdfasttest has clients with injectable faults for your tests, console shows the locks in
// a browser, and kvstore and driver are for writing a store. The packages below test, scripts and
// examples, and those named cases or integration, are no API.
//
// [fence]: https://pkg.go.dev/github.com/holdfast-go/holdfast/fence
// [guide]: https://github.com/holdfast-go/holdfast/blob/main/docs/guides/library.md
// [stores]: https://github.com/holdfast-go/holdfast/blob/main/docs/stores/README.md
// [guarantees]: https://github.com/holdfast-go/holdfast/blob/main/docs/reference/guarantees.md
package holdfast
