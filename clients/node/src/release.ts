// Tells the agent that a lease is over.

import type { Agent } from "./agent";
import { hasCode, type Operation, patience, type Report, unconfirmedError } from "./protocol";

const timeout = patience + 2;
const briefly = { timeout: 1, once: true };

/** Waits a few seconds for the store's confirmation. */
export async function release(agent: Agent, id: string, report: Report): Promise<void> {
  await agent.perform({ op: "release", id, body: report }, { timeout });
}

/** Ends a call whose result nobody will use. If this fails, the agent ends it when it notices the silence. */
export async function withdraw(agent: Agent, id: string): Promise<void> {
  await agent.perform({ op: "release", id, body: { outcome: "not_started" } }, briefly).catch(() => {});
}

/**
 * Releases a run, and waits until the agent has recorded its outcome or has given up. A program that
 * exited earlier could take its agent with it, and the run would be repeated.
 */
export async function recordOutcome(agent: Agent, id: string, report: Report, signal?: AbortSignal): Promise<void> {
  const operation: Operation = { op: "release", id, body: report };
  try {
    // A program that was told to stop during its work still gets the short wait of other leases.
    if (signal?.aborted) await release(agent, id, report);
    else await awaitRecord(agent, operation, signal);
  } catch (error) {
    agent.mayBeRecording ||= hasCode(error, "unavailable", "no_agent");
    throw error;
  }
}

async function awaitRecord(agent: Agent, operation: Operation, signal?: AbortSignal): Promise<void> {
  try {
    await agent.perform(operation, { timeout, signal, patient: true });
  } catch (error) {
    if (!signal?.aborted) throw error;
    // The abort may have come before the request was sent.
    const { status } = await agent.perform(operation, briefly);
    if (status === 202) throw unconfirmedError();
  }
}

/** Ends a lease but keeps its lock, and returns the handle. After an error, the lock is released or left to expire. */
export async function detach(agent: Agent, id: string): Promise<string> {
  try {
    const { body } = await agent.perform({ op: "detach", id, body: {} }, { timeout });
    return body?.handle as string;
  } catch (error) {
    await agent.perform({ op: "release", id, body: { no_handle: true } }, briefly).catch(() => {});
    throw error;
  }
}
