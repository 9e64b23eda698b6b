// Runs a function under a lease.

import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";

import { acquire } from "./acquire";
import { HeldError, HoldfastError, LostError } from "./errors";
import type { RenewedLease } from "./lease";
import type { Spec } from "./protocol";
import { sourceInEnvironment } from "./source";
import type { Options, Work } from "./types";

const entered = new AsyncLocalStorage<RenewedLease[]>();

export async function run<T>(spec: Spec, work: Work<T>, given: Options = {}): Promise<T> {
  if (typeof work !== "function" || types.isGeneratorFunction(work) || typeof given !== "object") {
    throw new TypeError("pass an ordinary or async function, and any options after it, as in { wait: 10 }");
  }
  const { maxHold, signal, ...options } = given;
  for (const [key, value] of Object.entries(given)) {
    // JSON would turn such a number into null, which selects the default.
    if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${key} is ${value}; leave it out for the default`);
  }
  const held = (entered.getStore() ?? []).filter((lease) => lease.remaining() > 0);
  if (held.some((lease) => lease.name === spec.name)) {
    const type = options.wait === 0 ? HeldError : HoldfastError;
    throw new type(`this code already runs under ${JSON.stringify(spec.name)}, and would wait for itself`, "deadlock");
  }
  const lease = await acquire({ max_hold: maxHold, ...options, ...spec }, { source: sourceInEnvironment(), held, signal });
  let result: T;
  try {
    lease.check();
    result = await entered.run([...held, lease], work, lease);
    if (types.isGeneratorObject(result)) {
      throw new TypeError("the function returned a generator, which would run after the release; loop over it inside the function");
    }
  } catch (error) {
    const loss = await lease.settle(false);
    throw loss ? new LostError(loss.message, loss.code, { cause: error }) : error;
  }
  const loss = await lease.settle(true);
  if (loss) throw loss;
  return result;
}
