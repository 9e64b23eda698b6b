// Waits for a lease, and runs a function under it.

import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { types } from "node:util";

import { Agent, hasCode, patience, pollTimeout } from "./agent";
import { startStopwatch } from "./clock";
import { HoldfastError, LostError, UnavailableError } from "./errors";
import { type Grant, type Lease, RenewedLease } from "./lease";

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

type Spec = { name: string; wait?: number } & Record<string, unknown>;

const entered = new AsyncLocalStorage<Lease[]>();

export async function run<T>(spec: Spec, work: Work<T>, given: Options = {}): Promise<T> {
  if (typeof work !== "function" || types.isGeneratorFunction(work) || typeof given !== "object") {
    throw new TypeError("pass an ordinary or async function, and any options after it, as in { wait: 10 }");
  }
  const { maxHold, signal, ...options } = given;
  for (const [key, value] of Object.entries(given)) {
    // JSON would turn such a number into null, which selects the default.
    if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${key} is ${value}; leave it out for the default`);
  }
  const outer = (entered.getStore() ?? []).filter((lease) => lease.remaining() > 0);
  if (outer.some((lease) => lease.name === spec.name)) {
    throw new HoldfastError(`this code already runs under ${JSON.stringify(spec.name)}, and would wait for itself`, "deadlock");
  }
  const lease = await acquire({ max_hold: maxHold, ...options, ...spec }, signal);
  let result: T;
  try {
    lease.check();
    result = await entered.run([...outer, lease], work, lease);
  } catch (error) {
    const loss = await lease.release(false);
    throw loss ? new LostError(loss.message, loss.code, { cause: error }) : error;
  }
  const loss = await lease.release(true);
  if (loss) throw loss;
  return result;
}

async function acquire(spec: Spec, signal?: AbortSignal): Promise<RenewedLease> {
  const [agent, waited] = [new Agent(), startStopwatch()];
  for (let wait = spec.wait; ; wait = spec.wait && Math.max(0, spec.wait - waited())) {
    signal?.throwIfAborted();
    const path = `/v1/leases/${randomUUID()}`;
    try {
      return new RenewedLease(spec.name, agent, path, await poll(agent, path, { ...spec, wait }, signal));
    } catch (error) {
      if (signal?.aborted || error instanceof LostError || hasCode(error, "no_agent")) {
        // If this fails, the agent ends the call when it notices the silence.
        await agent.send({ method: "DELETE", path, body: { outcome: "not_started" }, timeout: 1 }).catch(() => {});
      }
      if (signal?.aborted || !(error instanceof LostError)) throw error;
      if (!hasCode(error, "abandoned", "expired")) {
        throw new UnavailableError(`the lease ended before it could be used: ${error.message}`, error.code);
      }
      // This process was paused, and has lost its place.
    }
  }
}

async function poll(agent: Agent, path: string, body: Spec, signal?: AbortSignal): Promise<Grant> {
  const wait = typeof body.wait === "number" ? Math.max(body.wait, 0) : Infinity;
  const timeout = Math.min(wait + patience + 2, pollTimeout);
  for (let stale = 0; stale < 3; ) {
    const grant = await agent.persist<Grant>({ method: "PUT", path, body, timeout, signal });
    if (grant && grant.age() < grant.valid / 2) return grant;
    if (grant) stale++;
  }
  throw new LostError("the agent's replies take too long for this ttl", "unavailable");
}
