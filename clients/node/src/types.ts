// The types of the package's API.

// A program's own settings may lack the library that declares this.
declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** What `await using` accepts. */
export interface Scoped {
  [Symbol.asyncDispose](): Promise<void>;
}

/** What all leases can do. A lease is renewed until it is released. */
export interface Hold {
  /** Aborted, with a LostError, when the lease ends. That is late if the event loop is blocked. */
  readonly signal: AbortSignal;
  /** The fencing token of each name. */
  readonly tokens: ReadonlyMap<string, bigint>;
  /** Throws LostError if the lease has ended. It reads the clock and sends no request. */
  check(): void;
  /** Returns for how many seconds the lease is valid without a renewal, or 0 if it has ended. */
  remaining(): number;
  /**
   * Records the token in a transaction, as its first statement. Commit even if it only reads. Pass the
   * transaction of Prisma, Drizzle or Knex, a pg client, a mysql2 connection, or a function that runs a
   * statement and returns its rows. It throws StaleError if a later holder has been there, and else
   * LostError if the lease has ended.
   *
   * After any error, nothing of the transaction commits, so roll back. On PostgreSQL, a rollback to a
   * savepoint from before the fence lets the rest commit. On MySQL, the library may instead report that
   * its savepoint is gone.
   *
   * The code "invalid" means that there is no transaction or no table, or that the lease is a
   * semaphore's. On MySQL, it can also mean that the fence cannot set a savepoint, or that it follows
   * another statement. A lease may repeat its own fence anywhere in the transaction.
   *
   * Fenced readers run one at a time. A read lease is checked only against writers, but locks the row
   * too. On PostgreSQL above READ COMMITTED, and with MariaDB's innodb_snapshot_isolation, any concurrent
   * fence can cause a serialization failure, so retry the transaction.
   *
   * All holders must use the same table, which Go's guard shares. The option table selects another than
   * holdfast_fence, such as "app.tokens".
   */
  fence(transaction: object | ((statement: string) => unknown), options?: FenceOptions): Promise<void>;
}

/** The right to work under a lock for a limited time. */
export interface Lease extends Hold {
  readonly name: string;
  /** The fencing token. The protected resource should reject smaller ones. */
  readonly token: bigint;
  /** For a tick, the instant for which the run was scheduled. */
  readonly tick?: Date;
  /** For a tick or a period, 1 for its first run, 2 for the second, and so on. */
  readonly attempt?: number;
  /** Restarts a leader's `progressTimeoutMs`, or throws LostError like check. It sends no request. */
  progress(): void;
  /** Makes a run count as interrupted although its function returns. Other kinds ignore it. */
  markInterrupted(): void;
  /**
   * Ends the lease of a mutex but keeps its lock, and returns a secret handle with which any process can adopt it.
   * Nothing renews the lock until then, so it lasts for one TTL. After an error with the code invalid, the
   * lease goes on. After any other, the lock is released or left to expire.
   */
  detach(): Promise<string>;
}

/** The leases on several names. It ends with the first of them. */
export interface MultiLease extends Hold {
  /** The fencing token of the only name. With several, this throws. */
  readonly token: bigint;
}

/**
 * A lease from acquire. It works with `await using`, and does not keep the program alive. If you drop it
 * without a release, it stays renewed, and you get a warning when it is garbage-collected. Holdfast does
 * not know which code is nested in it, so a second call for its name waits, and warns after some seconds.
 */
export interface Releasable extends Scoped {
  /** Throws LostError if the lease had ended before. Further calls have the same result. */
  release(): Promise<void>;
}

export interface FenceOptions {
  /** The table of tokens, as TABLE or SCHEMA.TABLE. The default is holdfast_fence. */
  table?: string;
}

/** The options of every kind. */
export interface Options {
  /** How long the lock outlasts a holder that has crashed. The default is the URL's ttl, or 30,000. */
  ttlMs?: number;
  /**
   * How long to wait before HeldError is thrown. The default is no limit, and 0 tries once. If the store is
   * unreachable, a call retries for this long, and then throws UnavailableError. By default, it retries for
   * one TTL, or fails at once if the store has never replied.
   */
  waitMs?: number;
  /** When the lease ends even if it is renewed. The default is never. */
  maxHoldMs?: number;
  /** Ends the wait for the lease, and that for the record of a run. It does not end the lease. */
  signal?: AbortSignal;
}

export interface MutexOptions extends Options {
  /** Serves callers in order of arrival. */
  fair?: boolean;
}

export interface SemaphoreOptions extends Options {
  /** How many permits to take. The default is 1. */
  permits?: number;
}

export interface ElectionOptions extends Options {
  /**
   * Ends the lease, with the code no_progress, if this long passes without a call of `lease.progress()`. As after
   * maxHoldMs, renewals stop, and the lock is free at its release or expiry. The default is no limit.
   */
  progressTimeoutMs?: number;
}

export interface TickOptions extends Options {
  /** How often the tick or the period may be tried. The default is 1. */
  attempts?: number;
}

/** The default TTL is that of the detached lease. A shorter one applies only once the lock's remaining time has passed. */
export type AdoptOptions = Omit<Options, "waitMs">;

export interface ConnectOptions {
  /** What operators see with this client's locks. The default is HOLDFAST_LABEL. */
  label?: string;
  /**
   * Frees this client's locks once the process has exited, also after a signal or a crash, or on Linux once
   * its worker thread has ended. By default they expire, because a child process may still work. At the exit
   * of the process, `sqlite:` frees them without the option. Neither way works if the agent is killed too,
   * for example with its container.
   */
  releaseAtExit?: boolean;
}

export type Work<T, L = Lease> = (lease: L) => T | PromiseLike<T>;

/** A name and its options. It has no state, so any number of callers can use it at once. */
export interface Lock<L = Lease> {
  /** Like withLock. The given options replace those of the same name. */
  run<T>(work: Work<T, L>, options?: Options): Promise<T>;
  /** Returns a lease that the caller must release. */
  acquire(options?: Options): Promise<L & Releasable>;
}

/** The leader of an election. */
export interface Leader {
  value: string;
  token: bigint;
}

/** A holder of a lock. Only the kind is known if it uses another library. */
export interface Holder {
  kind: "mutex" | "read" | "write" | "permit";
  host: string;
  pid: number;
  program: string;
  label: string;
}

/** The locks in one store. */
export interface Locks {
  /**
   * Runs work under a mutex, and returns its result. If the lease is lost first, `lease.signal` is aborted,
   * and this throws LostError once work has ended.
   *
   * A nested call for the same name fails with the code deadlock. There is no reentrant lock, because a
   * nested call that nobody awaits would run beside the holder.
   *
   * A generator or a stream that work returns would run after the release, so this throws TypeError. A file may be
   * returned. A stream is not recognized inside another object, behind a pipe, or in `new Response(generator())`.
   */
  withLock<T>(this: void, name: string, work: Work<T>, options?: MutexOptions): Promise<T>;
  /**
   * Takes all of the names or none, one after another in a fixed order. While the call waits for one name,
   * it holds the earlier names. If it loses one of those, it starts again.
   */
  withLock<T>(this: void, names: string | readonly string[], work: Work<T, MultiLease>, options?: MutexOptions): Promise<T>;

  /** Like withLock, but beside other readers. */
  withReadLock<T>(this: void, name: string, work: Work<T>, options?: Options): Promise<T>;
  withReadLock<T>(this: void, names: string | readonly string[], work: Work<T, MultiLease>, options?: Options): Promise<T>;

  /** Like withLock, for a name that also has readers. */
  withWriteLock<T>(this: void, name: string, work: Work<T>, options?: Options): Promise<T>;
  withWriteLock<T>(this: void, names: string | readonly string[], work: Work<T, MultiLease>, options?: Options): Promise<T>;

  /**
   * Like withLock, but holds one or more of `limit` permits. All callers must give the same limit.
   * A nested call gets the code deadlock only if the enclosing functions leave too few permits.
   */
  withSemaphore<T>(this: void, name: string, limit: number, work: Work<T>, options?: SemaphoreOptions): Promise<T>;

  /**
   * Like withLock, but as the leader of an election, who publishes `value`. Without `progressTimeoutMs`, a leader
   * whose event loop stays blocked is replaced within its TTL.
   */
  withElection<T>(this: void, name: string, value: string, work: Work<T>, options?: ElectionOptions): Promise<T>;

  /**
   * Like withLock, but for one caller in each tick of a cron expression. The others get NotDueError.
   * Work that throws counts as a failed attempt. In an outage, this waits about two TTLs for the outcome's record,
   * and warns if the job may run again. The call's `signal` ends that wait, and the agent keeps trying.
   *
   * When a run is due, the call waits for an earlier run that is still going. Even `waitMs: 0` waits for 3 s
   * before it throws HeldError.
   */
  withTick<T>(this: void, name: string, schedule: string, work: Work<T>, options?: TickOptions): Promise<T>;

  /**
   * Like withTick, but runs work only if `everyMs` has passed since the last run began. A run is due up to
   * a tenth of the period early.
   */
  withOnce<T>(this: void, name: string, everyMs: number, work: Work<T>, options?: TickOptions): Promise<T>;

  /** Like withLock, for a lock that was detached. A handle works once. After that or its expiry, this throws LostError. */
  withAdopted<T>(this: void, handle: string, work: Work<T>, options?: AdoptOptions): Promise<T>;

  /** Like withAdopted, but returns a lease that the caller must release. */
  adopt(this: void, handle: string, options?: AdoptOptions): Promise<Lease & Releasable>;

  /** Returns a lease on a mutex, which the caller must release. */
  acquire(this: void, name: string, options?: MutexOptions): Promise<Lease & Releasable>;
  acquire(this: void, names: string | readonly string[], options?: MutexOptions): Promise<MultiLease & Releasable>;

  /** Returns a mutex without acquiring it, so to await it is a TypeError. The next four do the same for the other kinds. */
  lock(this: void, name: string, options?: MutexOptions): Lock;
  lock(this: void, names: string | readonly string[], options?: MutexOptions): Lock<MultiLease>;
  readLock(this: void, name: string, options?: Options): Lock;
  readLock(this: void, names: string | readonly string[], options?: Options): Lock<MultiLease>;
  writeLock(this: void, name: string, options?: Options): Lock;
  writeLock(this: void, names: string | readonly string[], options?: Options): Lock<MultiLease>;
  semaphore(this: void, name: string, limit: number, options?: SemaphoreOptions): Lock;
  election(this: void, name: string, value: string, options?: ElectionOptions): Lock;

  /**
   * Returns the leader of an election, if there is one. With `after`, which is a leader's token or 0n
   * for none, it waits up to 20 seconds for a change.
   */
  leader(this: void, name: string, options?: { after?: bigint; signal?: AbortSignal }): Promise<Leader | undefined>;

  /** Returns who holds a lock, for display. That can change at once, so use `waitMs: 0` to act on it. */
  holders(this: void, name: string, options?: { signal?: AbortSignal }): Promise<Holder[]>;
}

export interface Client extends Locks, Scoped {
  /** Refuses further calls. The agent stops once no other client, lease or wait needs it. */
  close(): Promise<void>;
}

export interface TestStoreOptions {
  /** No call waits longer than this for a lock, whatever its own waitMs is. By default, there is no such limit. */
  maxWaitMs?: number;
}

/** The store of a test, which can also play the part of other programs. */
export interface TestStore extends Locks, Scoped {
  /** Holds a name as another program would. Give a semaphore's limit, or the kind of a name that is no mutex. */
  busy(name: string, options?: { limit?: number; kind?: "mutex" | "read" | "write" | "election" }): Promise<Releasable>;
  /** Ends all leases on a name as if the store had lost them, and frees the name. */
  lose(name: string): Promise<void>;
  /** Ends the store and its leases. */
  close(): Promise<void>;
}

/** What has happened to one name. Each "acquired" is followed by one "released" or "lost". */
export interface LockEvent {
  type: "acquired" | "failed" | "released" | "lost";
  /** It is empty for an adoption that has failed. */
  name: string;
  /** How long the call has waited, for "acquired" and "failed". Otherwise, how long the lease has lasted. */
  durationMs: number;
  /** JSON.stringify writes it as a string. */
  token?: bigint;
  /** The code of the error, for "failed" and "lost". A lock that was handed over is "released" with the code detached. */
  code?: string;
}
