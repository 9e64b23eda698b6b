// The two ways to hold a lease: around a function, and until an explicit release.

import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";

import { acquire } from "./acquire";
import { withoutCallback } from "./arguments";
import { LostError } from "./errors";
import type { RenewedLease } from "./lease";
import { acquireAll, LeaseSet } from "./multi";
import { type Target, wishOf } from "./target";
import type { Releasable } from "./types";

const usage = "pass an ordinary or async function, and any options after it, as in { waitMs: 10_000 }";

export type Held = RenewedLease | LeaseSet;

const entered = new AsyncLocalStorage<RenewedLease[]>();

function enclosingLeases(): RenewedLease[] {
  return (entered.getStore() ?? []).filter((lease) => lease.remaining() > 0);
}

function take(target: Target, options: unknown[], held: RenewedLease[], keepAlive: boolean): Promise<Held> {
  const { spec, names, signal } = wishOf(target, options);
  const call = { source: target.source(), held, signal, keepAlive };
  return names ? acquireAll(names, spec, call) : acquire(spec, call);
}

async function abandon(lease: Held, error: unknown): Promise<never> {
  const loss = await lease.settle(false, nameOf(error));
  throw loss ? new LostError(loss.message, loss.code, { cause: error }) : error;
}

// Operators see this, and an error's message may contain secrets.
function nameOf(error: unknown): string | undefined {
  const name = (error as { name?: unknown } | undefined)?.name;
  return typeof name === "string" && name.length <= 100 ? name : undefined;
}

async function release(lease: Held): Promise<void> {
  const loss = await lease.settle(true);
  if (loss) throw loss;
}

export async function run<T>(target: Target, work: (lease: never) => T | PromiseLike<T>, ...options: unknown[]): Promise<T> {
  if (typeof work !== "function" || types.isGeneratorFunction(work)) throw new TypeError(usage);
  const outer = enclosingLeases();
  const lease = await take(target, options, outer, true);
  let result: T;
  try {
    lease.check();
    result = await entered.run(outer.concat(lease instanceof LeaseSet ? lease.leases : lease), work, lease as never);
    if (types.isGeneratorObject(result)) {
      throw new TypeError("the function returned a generator, which would run after the release; loop over it inside the function");
    }
  } catch (error) {
    return abandon(lease, error);
  }
  await release(lease);
  return result;
}

/** With outer, the call has other enclosing leases than those of the calling code. */
export async function hold(target: Target, options: unknown[], outer = enclosingLeases()): Promise<Held & Releasable> {
  const lease = await take(target, options, outer, false);
  try {
    lease.check();
  } catch (error) {
    return abandon(lease, error);
  }
  let released: Promise<void> | undefined;
  const releaseOnce = (): Promise<void> => (released ??= release(lease));
  return Object.assign(lease, { release: withoutCallback("release", releaseOnce), [Symbol.asyncDispose]: releaseOnce });
}
