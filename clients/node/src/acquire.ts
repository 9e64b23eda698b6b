// Waits for a lease.

import { randomUUID } from "node:crypto";

import type { Agent } from "./agent";
import { type Instant, now, since } from "./clock";
import { HoldfastError, LostError, UnavailableError } from "./errors";
import { emit } from "./events";
import { unfencedAdopters } from "./fence";
import { RenewedLease } from "./lease";
import { refuseNested } from "./nested";
import { labelOf } from "./program";
import { type Grant, hasCode, type Limits, longestWait, type Operation, patience, type Reply, type Spec } from "./protocol";
import { withdraw } from "./release";
import { renewsOnEventLoop, startWorker } from "./renewal";
import type { Source } from "./source";
import { watchWait } from "./stuck";

const maxWithin = 100;
const maxReplacements = 2; // of a private agent that has died during one call

export interface Call {
  source: Source;
  /** The leases that the calling code holds, with which the agent finds deadlocks. */
  held: RenewedLease[];
  /** The same for the earlier names of this call. */
  earlier?: RenewedLease[];
  signal?: AbortSignal;
  keepAlive: boolean;
  releaseAtExit?: boolean;
  /** Makes the call an adoption, whose spec has no name. */
  handle?: string;
}

export async function acquire(spec: Spec, call: Call): Promise<RenewedLease> {
  const start = now();
  const stopWatching = watchWait(spec, call.source);
  call.source.enter();
  try {
    if (call.held.length > 0) refuseNested(spec, call.source, call.held);
    return await waitForGrant(limitWait(spec, call.source.maxWait), call, start);
  } catch (error) {
    emit({ type: "failed", name: spec.name, code: error instanceof HoldfastError ? error.code : "canceled" }, start.fine);
    throw error;
  } finally {
    stopWatching();
    void call.source.leave();
  }
}

/** A run with a wait of 0 waits this long for an earlier run. */
const runWait = 3;

export function limitWait(spec: Spec, limit: number | undefined): Spec {
  if (limit === undefined) return spec;
  if (spec.kind === "once" && limit < runWait) return { ...spec, wait: Math.min(spec.wait || Infinity, Math.max(limit, 0.001)) };
  return { ...spec, wait: Math.min(spec.wait ?? limit, limit) };
}

async function waitForGrant(spec: Spec, call: Call, start: Instant): Promise<RenewedLease> {
  const { source, signal, keepAlive } = call;
  const patient = typeof spec.wait === "number" ? Math.max(spec.wait, 0) : Infinity;
  const limits = { timeout: Math.min(patient + patience + 2, longestWait), signal };
  let replacements = 0;
  for (let wait = spec.wait; ; wait = spec.wait && Math.max(0, spec.wait - since(start))) {
    signal?.throwIfAborted();
    const agent = await source.agent(limits);
    const id = randomUUID();
    const operation = operationFor(agent, id, wait === spec.wait ? spec : { ...spec, wait }, call);
    try {
      if (!renewsOnEventLoop(spec)) startWorker();
      const { body, sent } = await freshGrant(agent, operation, limits);
      const lease = new RenewedLease({ id, spec, source, agent, start: start.fine, keepAlive, signal }, body as Grant, sent);
      if (operation.op === "adopt") unfencedAdopters.add(lease);
      return lease;
    } catch (error) {
      if (signal?.aborted || error instanceof LostError || hasCode(error, "no_agent")) {
        agent.mayBeRecording ||= spec.kind === "once"; // It undoes a run that has not started.
        await withdraw(agent, id);
      }
      signal?.throwIfAborted();
      if (agent.gone && hasCode(error, "no_agent") && replacements++ < maxReplacements) continue;
      // An adoption cannot start again, because it has used up its handle.
      if (!(error instanceof LostError) || operation.op === "adopt") throw error;
      if (!hasCode(error, "abandoned", "expired")) {
        throw new UnavailableError(`the lease ended before it could be used: ${error.message}`, error.code);
      }
      // This process was paused, and has lost its place.
    }
  }
}

export function operationFor(agent: Agent, id: string, spec: Spec, call: Call): Operation {
  const { held, earlier = [], handle } = call;
  const common = { label: labelOf(call.source) || undefined, release_at_exit: call.releaseAtExit || undefined };
  if (handle !== undefined) return { op: "adopt", id, body: { handle, ttl: spec.ttl, max_hold: spec.max_hold, ...common } };
  const outer = [...held, ...earlier.slice(-maxWithin)].slice(-maxWithin);
  const within = outer.flatMap(({ origin }) => (origin.agent === agent ? [origin.id] : []));
  return { op: "acquire", id, body: { ...spec, ...common, progress_timeout: undefined }, within };
}

async function freshGrant(agent: Agent, operation: Operation, limits: Limits): Promise<Reply<Grant>> {
  for (let stale = 0; stale < 3; stale++) {
    const reply = await agent.perform(operation, limits);
    if (since(reply.sent) < (reply.body?.valid ?? 0) / 2) return reply;
  }
  throw new LostError("the agent's replies take too long for this ttl", "unavailable");
}
