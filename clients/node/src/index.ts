// Distributed locks with renewal and fencing tokens. Start the program with:
//
//   holdfast agent -- node app.js

import { longestWait } from "./protocol";
import { run } from "./run";
import { sourceInEnvironment } from "./source";
import type { Leader, Options, Work } from "./types";

export { HeldError, HoldfastError, LostError, NotDueError, UnavailableError } from "./errors";
export type * from "./types";

/**
 * Runs work under a mutex, and returns its result. If the lease is lost first, `lease.signal` is aborted,
 * and this throws LostError once work has ended. With `fair`, callers are served in order of arrival.
 */
export function withLock<T>(name: string, work: Work<T>, options?: Options & { fair?: boolean }): Promise<T> {
  return run({ name, kind: "mutex" }, work, options);
}

/** Like withLock, but beside other readers. */
export function withReadLock<T>(name: string, work: Work<T>, options?: Options): Promise<T> {
  return run({ name, kind: "read" }, work, options);
}

/** Like withLock, for a name that also has readers. */
export function withWriteLock<T>(name: string, work: Work<T>, options?: Options): Promise<T> {
  return run({ name, kind: "write" }, work, options);
}

/** Like withLock, but holds one or more of `limit` permits. All callers must give the same limit. */
export function withSemaphore<T>(name: string, limit: number, work: Work<T>, options?: Options & { permits?: number }): Promise<T> {
  return run({ name, kind: "permit", limit }, work, options);
}

/** Like withLock, but as the leader of an election, who publishes `value`. */
export function withElection<T>(name: string, value: string, work: Work<T>, options?: Options): Promise<T> {
  return run({ name, kind: "election", value }, work, options);
}

/**
 * Like withLock, but for one caller in each tick of a cron expression. The others get NotDueError.
 * Work that throws counts as a failed attempt.
 */
export function withTick<T>(name: string, schedule: string, work: Work<T>, options?: Options & { attempts?: number }): Promise<T> {
  return run({ name, kind: "once", schedule }, work, options);
}

/**
 * Returns the leader of an election, if there is one. With `after`, which is a leader's token or 0n
 * for none, it waits up to 20 seconds for a change.
 */
export async function leader(name: string, options: { after?: bigint; signal?: AbortSignal } = {}): Promise<Leader | undefined> {
  const query = new URLSearchParams({ name: name ?? "" }); // The agent refuses an empty name.
  if (options.after !== undefined) query.set("token", String(options.after));
  const agent = await sourceInEnvironment().agent({ timeout: longestWait, signal: options.signal });
  const { token = "0", value = "" } = await agent.leader(query, options.signal);
  return token === "0" ? undefined : { value, token: BigInt(token) };
}
