// The two ways to hold a lease: around a function, and until an explicit release.

import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";

import { acquire } from "./acquire";
import { HoldfastError, LostError, StaleError } from "./errors";
import { isLazyStream, streamError } from "./escape";
import type { RenewedLease } from "./lease";
import { acquireAll, LeaseSet } from "./multi";
import { watchExplicit } from "./stuck";
import { type Adoption, type Target, wishOf } from "./target";
import type { Options, Releasable } from "./types";

const usage = "pass an ordinary or async function, and any options after it, as in { waitMs: 10_000 }";

export type Held = RenewedLease | LeaseSet;

const entered = new AsyncLocalStorage<RenewedLease[]>();

function enclosingLeases(): RenewedLease[] {
  return (entered.getStore() ?? []).filter((lease) => lease.remaining() > 0);
}

function take(target: Target | Adoption, options: unknown[], held: RenewedLease[], keepAlive: boolean): Promise<Held> {
  const { spec, names, signal, handle } = wishOf(target, options);
  const call = { source: target.source(), releaseAtExit: target.releaseAtExit, held, signal, keepAlive, handle };
  return names ? acquireAll(names, spec, call) : acquire(spec, call);
}

/** A stack has ten frames, and those of a wait would leave no room for the program's. */
function withCallersStack(error: unknown): unknown {
  // A LostError may be the reason of the call's signal, and a nested call is refused on the caller's own stack.
  const isOfWait = error instanceof HoldfastError && !(error instanceof LostError) && error.code !== "deadlock";
  if (isOfWait) Error.captureStackTrace(error, withCallersStack);
  return error;
}

async function abandon(lease: Held, error: unknown): Promise<never> {
  const loss = await lease.settle(false, nameOf(error));
  throw loss && !(error instanceof StaleError) ? new LostError(loss.message, loss.code, { cause: error }) : error;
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

export async function run<T>(target: Target | Adoption, work: (lease: never) => T | PromiseLike<T>, ...options: unknown[]): Promise<T> {
  if (typeof work !== "function" || types.isGeneratorFunction(work)) throw new TypeError(usage);
  const outer = enclosingLeases();
  const taking = take(target, options, outer, true);
  let lease: Held;
  try {
    lease = await taking;
  } catch (error) {
    throw withCallersStack(error);
  }
  let result: T;
  try {
    lease.check();
    result = await entered.run(outer.concat(leasesOf(lease)), work, lease as never);
    if (types.isGeneratorObject(result)) {
      throw new TypeError("the function returned a generator, which would run after the release; loop over it inside the function");
    }
    if (isLazyStream(result) && lease.remaining() > 0) throw streamError(); // A stream may adopt a detached lock.
  } catch (error) {
    return abandon(lease, error);
  }
  await release(lease);
  return result;
}

export async function hold(target: Target | Adoption, ...options: unknown[]): Promise<Releasable> {
  const taking = take(target, options, enclosingLeases(), false);
  try {
    return explicit(await taking);
  } catch (error) {
    throw withCallersStack(error);
  }
}

/** Holds a name as another program would, so the leases of the calling code do not matter. */
export async function holdAsOther(target: Target, options: Options & { permits?: number }): Promise<Releasable> {
  return explicit(await take(target, [options], [], false), false);
}

/** Returns an object for the program. Renewal keeps the lease itself reachable, but not this object. */
async function explicit(lease: Held, watched = true): Promise<Releasable> {
  try {
    lease.check();
  } catch (error) {
    return abandon(lease, error);
  }
  let released: Promise<void> | undefined;
  const releaseOnce = (): Promise<void> => (released ??= release(lease));
  if (watched) watchExplicit(leasesOf(lease), releaseOnce);
  const additions = { tokens: lease.tokens, release: releaseOnce, [Symbol.asyncDispose]: releaseOnce };
  const copy = Object.assign(Object.defineProperties({}, Object.getOwnPropertyDescriptors(lease)), additions); // A spread would make the signal.
  return lease instanceof LeaseSet ? Object.defineProperty(copy, "token", { get: () => lease.token }) : copy;
}

function leasesOf(lease: Held): RenewedLease[] {
  return lease instanceof LeaseSet ? lease.leases : [lease];
}
