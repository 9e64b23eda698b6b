// Several names that are held together.

import { onAbort } from "./abort";
import { acquire, type Call } from "./acquire";
import { acquireAhead } from "./ahead";
import { now, since } from "./clock";
import { HoldfastError, type LostError, UnavailableError } from "./errors";
import { fence } from "./fence";
import type { RenewedLease } from "./lease";
import type { Spec } from "./protocol";
import { type Fencer, fencerOf } from "./redis";
import type { FenceOptions, MultiLease } from "./types";

/** Acquires all names or none. All languages use the same order, so such calls cannot deadlock each other. */
export async function acquireAll(names: readonly string[], spec: Spec, call: Call): Promise<LeaseSet> {
  const ordered = [...new Set(names)].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  const start = now();
  const waitLeft = (): number | undefined => spec.wait && Math.max(0, spec.wait - since(start));
  // An enclosing function's name is refused when its turn comes, but the agent would grant it to a reader.
  const nested = call.held.some(({ name }) => ordered.includes(name));
  call.source.enter();
  try {
    for (let ahead = ordered.length > 2 && !nested; ; ahead = false) {
      const result = await acquireInOrder(ordered, (name) => ({ ...spec, name, wait: waitLeft() }), call, ahead);
      if (result instanceof LeaseSet) return result;
      // These are no LostErrors, because no work has run.
      const message = `one name was lost before the others were acquired: ${result.loss.message}`;
      if (!mayStartAgain(result, spec)) throw new UnavailableError(message, result.loss.code);
      if (waitLeft() === 0) throw new UnavailableError(message, "unavailable");
    }
  } finally {
    void call.source.leave();
  }
}

/** One name was lost before the last was granted. */
interface Setback {
  loss: LostError;
  /** The longest time that a name after the first has taken, in seconds. */
  longestWait: number;
}

function mayStartAgain({ loss, longestWait }: Setback, spec: Spec): boolean {
  // Without a long wait, the limit is too short for so many names, and always will be.
  if (loss.code === "max_hold") return longestWait >= Number(spec.max_hold) / 2;
  return loss.code !== "revoked"; // An operator wants that name to stay free.
}

/** With ahead, this asks for the names after the first together. After a setback, it has released the other names. */
async function acquireInOrder(names: string[], specOf: (name: string) => Spec, call: Call, ahead: boolean): Promise<LeaseSet | Setback> {
  let [granted, longestWait] = [now(), 0];
  const leases: RenewedLease[] = [];
  const waiting = new AbortController();
  call.signal?.throwIfAborted();
  const stopWatching = onAbort(call.signal, () => waiting.abort(call.signal?.reason));
  const step = { ...call, signal: waiting.signal, earlier: leases };
  const keep = (lease: RenewedLease): void => {
    if (leases.length > 0) longestWait = Math.max(longestWait, since(granted));
    granted = now();
    leases.push(lease);
    if (lease.signal.aborted) waiting.abort(lease.signal.reason);
    lease.signal.addEventListener("abort", () => waiting.abort(lease.signal.reason));
  };
  try {
    if (ahead) {
      // Otherwise two calls that try the same free list could each get a part, and both fail.
      keep(await acquire(specOf(names[0]), step));
      await acquireAhead(names.slice(1).map(specOf), step, keep);
    }
    for (const name of names.slice(leases.length)) {
      waiting.signal.throwIfAborted();
      keep(await acquire(specOf(name), step));
    }
    const all = new LeaseSet(leases);
    all.check();
    return all;
  } catch (error) {
    const lost = leases.find((lease) => lease.signal.reason === error);
    longestWait = Math.max(longestWait, since(granted));
    await Promise.all(leases.map((lease) => lease.settle(false)));
    if (lost) return { loss: error as LostError, longestWait };
    throw error;
  } finally {
    stopWatching();
  }
}

export class LeaseSet implements MultiLease {
  readonly tokens: ReadonlyMap<string, bigint>;
  readonly #end = new AbortController();
  readonly signal: AbortSignal = this.#end.signal;
  readonly #leases: RenewedLease[];

  constructor(leases: RenewedLease[]) {
    this.#leases = leases;
    this.tokens = new Map(leases.map(({ name, token }) => [name, token]));
    for (const { signal } of leases) {
      if (signal.aborted) this.#end.abort(signal.reason);
      else signal.addEventListener("abort", () => this.#end.abort(signal.reason));
    }
  }

  get token(): bigint {
    if (this.#leases.length > 1) throw new HoldfastError("each of several names has its own token; use tokens.get(name)", "invalid");
    return this.#leases[0].token;
  }

  get leases(): RenewedLease[] {
    return this.#leases;
  }

  readonly check = (): void => this.#leases.forEach((lease) => lease.check());

  readonly remaining = (): number => this.#leases.reduce((least, lease) => Math.min(least, lease.remaining()), Infinity);

  readonly fence = (connection: object, options?: FenceOptions): Promise<void> =>
    fence(connection, this.#leases[0].origin.spec.kind, this, options);

  readonly [fencerOf] = (): Fencer => ({ kind: this.#leases[0].origin.spec.kind, lease: this });

  readonly detach = (): Promise<never> =>
    Promise.reject(new HoldfastError("the lease of a list of names cannot be detached; lock a single name", "invalid"));

  /** Releases all leases, and returns the first loss. */
  async settle(succeeded: boolean, details?: string): Promise<LostError | undefined> {
    return (await Promise.all(this.#leases.map((lease) => lease.settle(succeeded, details)))).find((loss) => loss);
  }
}
