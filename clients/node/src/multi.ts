// Several names that are held together.

import { acquire, type Call } from "./acquire";
import { now, since } from "./clock";
import { HoldfastError, type LostError } from "./errors";
import { fence } from "./fence";
import type { RenewedLease } from "./lease";
import type { Spec } from "./protocol";
import type { FenceOptions, MultiLease } from "./types";

/** Acquires all names or none. All languages use the same order, so such calls cannot deadlock each other. */
export async function acquireAll(names: readonly string[], spec: Spec, call: Call): Promise<LeaseSet> {
  if (names.length === 0 || names.some((name) => typeof name !== "string")) {
    throw new HoldfastError("the list of names must have at least one, and only strings", "invalid");
  }
  const ordered = [...new Set(names)].map((name) => ({ name, bytes: Buffer.from(name) })).sort((a, b) => a.bytes.compare(b.bytes));
  const [start, leases] = [now(), [] as RenewedLease[]];
  call.source.enter();
  try {
    for (const { name } of ordered) {
      const wait = leases.length > 0 && spec.wait ? Math.max(0, spec.wait - since(start)) : spec.wait;
      leases.push(await acquire({ ...spec, name, wait }, { ...call, earlier: leases }));
    }
  } catch (error) {
    await Promise.all(leases.map((lease) => lease.settle(false)));
    throw error;
  } finally {
    void call.source.leave();
  }
  return new LeaseSet(leases);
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
    fence(connection, this.#leases[0].origin.spec.kind, this.tokens, options);

  /** Releases all leases, and returns the first loss. */
  async settle(succeeded: boolean, details?: string): Promise<LostError | undefined> {
    return (await Promise.all(this.#leases.map((lease) => lease.settle(succeeded, details)))).find((loss) => loss);
  }
}
