// Waits for a lease.

import { randomUUID } from "node:crypto";

import type { Agent } from "./agent";
import { now, since } from "./clock";
import { LostError, UnavailableError } from "./errors";
import { RenewedLease } from "./lease";
import { type Grant, hasCode, type Limits, longestWait, type Operation, patience, type Reply, type Spec } from "./protocol";
import { startWorker } from "./renewal";
import type { Source } from "./source";

const maxWithin = 100;

export interface Call {
  source: Source;
  /** The leases that the calling code holds, with which the agent finds deadlocks. */
  held: RenewedLease[];
  signal?: AbortSignal;
}

export async function acquire(spec: Spec, { source, held, signal }: Call): Promise<RenewedLease> {
  const start = now();
  const patient = typeof spec.wait === "number" ? Math.max(spec.wait, 0) : Infinity;
  const limits = { timeout: Math.min(patient + patience + 2, longestWait), signal };
  for (let wait = spec.wait; ; wait = spec.wait && Math.max(0, spec.wait - since(start))) {
    signal?.throwIfAborted();
    const agent = await source.agent(limits);
    const [id, batches] = [randomUUID(), agent.batches];
    const within = held.slice(-maxWithin).flatMap(({ origin }) => (origin.agent === agent ? [origin.id] : []));
    try {
      if (spec.kind !== "election") startWorker();
      const { body, sent } = await freshGrant(agent, { op: "acquire", id, body: { ...spec, wait }, within }, limits);
      return new RenewedLease({ id, spec, source, agent }, body as Grant, sent);
    } catch (error) {
      if (signal?.aborted || error instanceof LostError || hasCode(error, "no_agent")) {
        // If this fails, the agent ends the call when it notices the silence.
        await agent.perform({ op: "release", id, body: { outcome: "not_started" } }, { timeout: 1, once: true }).catch(() => {});
      }
      signal?.throwIfAborted();
      if (batches && hasCode(error, "not_found") && !(await source.agent(limits)).batches) continue; // An older agent has taken over.
      if (!(error instanceof LostError)) throw error;
      if (!hasCode(error, "abandoned", "expired")) {
        throw new UnavailableError(`the lease ended before it could be used: ${error.message}`, error.code);
      }
      // This process was paused, and has lost its place.
    }
  }
}

async function freshGrant(agent: Agent, operation: Operation, limits: Limits): Promise<Reply<Grant>> {
  for (let stale = 0; stale < 3; stale++) {
    const reply = await agent.perform(operation, limits);
    if (since(reply.sent) < (reply.body?.valid ?? 0) / 2) return reply;
  }
  throw new LostError("the agent's replies take too long for this ttl", "unavailable");
}
