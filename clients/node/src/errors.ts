/** The base of all errors of this package. */
export class HoldfastError extends Error {
  /** The cause, as in the agent's API. */
  readonly code: string;

  constructor(message: string, code: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = new.target.name;
    this.code = code;
  }
}

/** Another owner held the lock for the whole of `wait`. */
export class HeldError extends HoldfastError {}

/** Another caller has run this tick, or is running it. */
export class NotDueError extends HoldfastError {}

/** The lease has ended, so another owner may have the lock. */
export class LostError extends HoldfastError {}

/** The agent or the store cannot serve the request. */
export class UnavailableError extends HoldfastError {}
