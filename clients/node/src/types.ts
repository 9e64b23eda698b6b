// The types of the package's API.

/** The right to work under a lock for a limited time. It is renewed until it is released. */
export interface Lease {
  readonly name: string;
  /** The fencing token. Pass it to the protected resource, which should reject smaller ones. */
  readonly token: bigint;
  /** Aborted, with a LostError, when the lease ends. That is late if the event loop is blocked. */
  readonly signal: AbortSignal;
  /** For a tick, the instant for which the run was scheduled. */
  readonly tick?: Date;
  /** For a tick, 1 for its first run, 2 for the second, and so on. */
  readonly attempt?: number;
  /** Throws LostError if the lease has ended. It reads the clock and sends no request. */
  check(): void;
  /** Returns for how many seconds the lease is valid without a renewal, or 0 if it has ended. */
  remaining(): number;
  /** Makes a tick count as interrupted although its function returns. Other kinds ignore it. */
  markInterrupted(): void;
}

/** The options of every kind. Times are in seconds. */
export interface Options {
  /** How long the lock outlasts a holder that has crashed. The default is 30. */
  ttl?: number;
  /** How long to wait before HeldError is thrown. The default is no limit, and 0 tries once. */
  wait?: number;
  /** When the lease ends even if it is renewed. The default is never. */
  maxHold?: number;
  /** Ends the wait. It has no effect once the function runs. */
  signal?: AbortSignal;
}

export type Work<T> = (lease: Lease) => T | PromiseLike<T>;

/** The leader of an election. */
export interface Leader {
  value: string;
  token: bigint;
}
