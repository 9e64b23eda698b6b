import type { Holder } from "./types";

/** The base of all errors of this package. */
export class HoldfastError extends Error {
  /** The cause, as in the agent's API. */
  readonly code: string;

  constructor(message: string, code: string, options?: { cause?: unknown }) {
    super(message, options);
    this.name = new.target.prototype.name;
    this.code = code;
  }
}

/** Another owner held the lock for the whole of `waitMs`. */
export class HeldError extends HoldfastError {
  /** Who held the lock when a wait timed out, if that is known. */
  declare holder?: Holder;
}

/** Another caller has run this tick or period, or is running it. */
export class NotDueError extends HoldfastError {}

/** The lease has ended, so another owner may have the lock. */
export class LostError extends HoldfastError {}

/** The database has seen the token of a later holder. It has refused the transaction or the command. */
export class StaleError extends LostError {}

/** The agent or the store cannot serve the request. */
export class UnavailableError extends HoldfastError {}

// The names are spelled out, as these keys, because a minifier renames classes.
const classes = { HoldfastError, HeldError, NotDueError, LostError, StaleError, UnavailableError };
for (const [name, { prototype }] of Object.entries(classes)) prototype.name = name;
