// The first attempt at the names of a list after its first, which asks for them together.

import { randomUUID } from "node:crypto";

import { type Call, limitWait, operationFor } from "./acquire";
import type { Agent } from "./agent";
import { now, since } from "./clock";
import { HoldfastError, LostError } from "./errors";
import { emit } from "./events";
import { RenewedLease } from "./lease";
import { type Grant, hasCode, type Limits, patience, type Reply, type Spec } from "./protocol";
import { release, withdraw } from "./release";
import { startWorker } from "./renewal";

/** The agent sends each attempt at once, so more could overload a store that cannot batch them. */
const maxTogether = 64;

interface Attempt {
  id: string;
  spec: Spec;
  reply?: Reply<Grant>;
  error?: unknown;
}

/**
 * Passes keep a lease for each name before the first that is not free. It returns once the later
 * names are released, because a call that waited with them could deadlock.
 */
export async function acquireAhead(specs: Spec[], call: Call, keep: (lease: RenewedLease) => void): Promise<void> {
  const { source, signal, keepAlive } = call;
  const limits = { timeout: patience + 2, signal };
  let [kept, start] = [0, now()];
  try {
    const agent = await source.agent(limits);
    if (!agent.features.includes("ahead")) return;
    startWorker();
    for (; kept < specs.length; start = now()) {
      const attempts = await Promise.all(specs.slice(kept, kept + maxTogether).map((spec) => ask(agent, spec, call, limits)));
      for (const [i, { id, spec, reply }] of attempts.entries()) {
        const usable = reply && since(reply.sent) < (reply.body?.valid ?? 0) / 2;
        if (!usable || signal?.aborted) return await giveBack(agent, attempts.slice(i), signal);
        keep(new RenewedLease({ id, spec, source, agent, start: start.fine, keepAlive, signal }, reply.body as Grant, reply.sent));
        kept++;
      }
    }
  } catch (error) {
    emit({ type: "failed", name: specs[kept].name, code: error instanceof HoldfastError ? error.code : "canceled" }, start.fine);
    throw error;
  }
}

function ask(agent: Agent, spec: Spec, call: Call, limits: Limits): Promise<Attempt> {
  const id = randomUUID();
  const operation = operationFor(agent, id, { ...limitWait(spec, call.source.maxWait), ahead: true }, call);
  return agent.perform(operation, limits).then((reply) => ({ id, spec, reply }), (error: unknown) => ({ id, spec, error }));
}

/** Throws unless the agent is known to hold none of the names. */
async function giveBack(agent: Agent, attempts: Attempt[], signal?: AbortSignal): Promise<void> {
  const results = await Promise.allSettled(
    attempts.map(async ({ id, reply, error }) => {
      if (signal?.aborted) return withdraw(agent, id);
      if (reply) return release(agent, id, { outcome: "not_started" });
      if (!hasCode(error, "no_agent")) return; // The agent has refused.
      await withdraw(agent, id);
      throw error;
    }),
  );
  signal?.throwIfAborted();
  if (agent.gone) return; // The wait starts another.
  for (const result of results) {
    if (result.status === "rejected" && !(result.reason instanceof LostError)) throw result.reason;
  }
}
