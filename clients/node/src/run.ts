// The two ways to hold a lease: around a function, and until an explicit release.

import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";

import { acquire } from "./acquire";
import { LostError } from "./errors";
import type { RenewedLease } from "./lease";
import { acquireAll, LeaseSet } from "./multi";
import { parseOptions, usage } from "./options";
import type { Kind, Spec } from "./protocol";
import type { Source } from "./source";
import type { Options, Releasable } from "./types";

/** What a call asks for, apart from its options. */
export interface Target {
  source: () => Source;
  name: string | readonly string[];
  fields: { kind: Kind } & Record<string, unknown>;
}

export type Held = RenewedLease | LeaseSet;

const entered = new AsyncLocalStorage<RenewedLease[]>();

function enclosingLeases(): RenewedLease[] {
  return (entered.getStore() ?? []).filter((lease) => lease.remaining() > 0);
}

function take(target: Target, options: Options | undefined, held: RenewedLease[], keepAlive: boolean): Promise<Held> {
  const { fields, signal } = parseOptions(options);
  const spec = { ...fields, ...target.fields, name: target.name } as Spec;
  const call = { source: target.source(), held, signal, keepAlive };
  // The agent refuses a list as the name of another kind.
  const several = Array.isArray(target.name) && ["mutex", "read", "write"].includes(spec.kind);
  return several ? acquireAll(target.name as string[], spec, call) : acquire(spec, call);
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

export async function run<T>(target: Target, work: (lease: never) => T | PromiseLike<T>, options?: Options): Promise<T> {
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
export async function hold(target: Target, options?: Options, outer = enclosingLeases()): Promise<Held & Releasable> {
  const lease = await take(target, options, outer, false);
  try {
    lease.check();
  } catch (error) {
    return abandon(lease, error);
  }
  let released: Promise<void> | undefined;
  const releaseOnce = (): Promise<void> => (released ??= release(lease));
  return Object.assign(lease, { release: releaseOnce, [Symbol.asyncDispose]: releaseOnce });
}
