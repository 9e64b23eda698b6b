// A granted lease: its local deadline, its renewal and its release.

import { setTimeout as sleep } from "node:timers/promises";

import { type Agent, hasCode, patience, retryDelay } from "./agent";
import type { Stopwatch } from "./clock";
import { LostError } from "./errors";

/** The right to work under a lock for a limited time. It is renewed until its function ends. */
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
}

export interface Grant {
  token: string;
  valid: number;
  tick?: string;
  attempt?: number;
  age: Stopwatch;
}

export class RenewedLease implements Lease {
  readonly token: bigint;
  readonly tick?: Date;
  readonly attempt?: number;
  readonly #end = new AbortController();
  readonly signal: AbortSignal = this.#end.signal;
  readonly #agent: Agent;
  readonly #path: string;
  #grant: Grant; // the one with the latest deadline

  constructor(readonly name: string, agent: Agent, path: string, grant: Grant) {
    [this.#agent, this.#path, this.#grant] = [agent, path, grant];
    this.token = BigInt(grant.token);
    this.tick = grant.tick ? new Date(grant.tick) : undefined;
    this.attempt = grant.attempt;
    void this.#keep();
  }

  readonly check = (): void => {
    if (this.remaining() === 0) this.signal.throwIfAborted();
  };

  readonly remaining = (): number => {
    const left = this.#grant.valid - this.#grant.age();
    if (left <= 0) this.#finish("it was not renewed in time, so another owner may have the lock", "expired");
    return this.signal.aborted ? 0 : left;
  };

  /** Tells the agent how the function has ended. Returns the loss of the lease, if there was one. */
  async release(succeeded: boolean): Promise<LostError | undefined> {
    const loss = this.remaining() > 0 ? undefined : (this.signal.reason as LostError);
    this.#finish("it was released", "released");
    const body = { outcome: succeeded && !loss ? "succeeded" : "failed" };
    try {
      await this.#agent.persist({ method: "DELETE", path: this.#path, body, timeout: patience + 2 });
    } catch (error) {
      if (error instanceof LostError && hasCode(error, "lost", "revoked", "max_hold")) {
        return this.#lostError(error.message, error.code);
      }
      // The work is done, and an error might make the program repeat it.
      if (!loss) process.emitWarning(`the release of ${JSON.stringify(this.name)} was not confirmed: ${String(error)}`);
    }
    return loss;
  }

  #lostError(reason: string, code: string): LostError {
    return new LostError(`the lease on ${JSON.stringify(this.name)} has ended: ${reason}`, code);
  }

  #finish(reason: string, code: string): void {
    if (!this.signal.aborted) this.#end.abort(this.#lostError(reason, code));
  }

  async #keep(): Promise<void> {
    for (let latest = this.#grant; this.remaining() > 0; ) {
      if (latest.age() >= latest.valid / 3) latest = (await this.#renew()) ?? latest;
      // Timers do not count a suspend, so this looks at the clock each second.
      const pause = Math.min(Math.max(latest.valid / 3 - latest.age(), retryDelay), this.remaining(), 1);
      await sleep(pause * 1000, undefined, { signal: this.signal }).catch(() => {});
    }
  }

  async #renew(): Promise<Grant | undefined> {
    const timeout = Math.max(this.remaining() / 3, retryDelay);
    try {
      const grant = await this.#agent.send<Grant>({ method: "POST", path: `${this.#path}/renew`, timeout, signal: this.signal });
      // A reply never revives a lease, because remaining has ended it by then.
      if (grant?.token === this.#grant.token && grant.valid - grant.age() > this.remaining()) this.#grant = grant;
      return grant;
    } catch (error) {
      if (error instanceof LostError) this.#finish(error.message, error.code);
    }
  }
}
