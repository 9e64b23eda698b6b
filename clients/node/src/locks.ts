// The calls that the module, connect and the store for tests have in common.

import { HoldfastError } from "./errors";
import { closedError, PrivateStore } from "./private";
import { hasCode, longestWait } from "./protocol";
import { hold, run, type Target } from "./run";
import type { Source } from "./source";
import type { Client, Holder, Leader, Lock, Locks, Options } from "./types";

/** @internal The stores of tests. The last one takes the place of all others. */
export const standIns: Source[] = [];

/** @internal */
export function locksOn(source: () => Source): Locks {
  type Name = Target["name"];
  type Work = (lease: never) => never;
  const target = (name: Name, fields: Target["fields"]): Target => ({ source, name, fields });
  const reusable = (target: Target, options: Options | undefined): Lock<never> => ({
    run: (work, more) => run(target, work, merge(options, more)),
    acquire: async (more) => (await hold(target, merge(options, more))) as never,
  });
  const lock = (name: Name, options?: Options): Lock<never> => reusable(target(name, { kind: "mutex" }), options);
  return {
    withLock: (name: Name, work: Work, options?: Options) => run(target(name, { kind: "mutex" }), work, options),
    withReadLock: (name: Name, work: Work, options?: Options) => run(target(name, { kind: "read" }), work, options),
    withWriteLock: (name: Name, work: Work, options?: Options) => run(target(name, { kind: "write" }), work, options),
    withSemaphore: (name, limit, work, options) => run(target(name, { kind: "permit", limit }), work, options),
    withElection: (name, value, work, options) => run(target(name, { kind: "election", value }), work, options),
    withTick: (name, schedule, work, options) => run(target(name, { kind: "once", schedule }), work, options),
    acquire: (name: Name, options?: Options) => lock(name, options).acquire(),
    lock,
    readLock: (name: Name, options?: Options) => reusable(target(name, { kind: "read" }), options),
    writeLock: (name: Name, options?: Options) => reusable(target(name, { kind: "write" }), options),
    semaphore: (name, limit, options) => reusable(target(name, { kind: "permit", limit }), options),
    election: (name, value, options) => reusable(target(name, { kind: "election", value }), options),
    leader: async (name, options = {}) => leader(source(), name, options),
    holders: async (name, options = {}) => holders(source(), name, options.signal),
  };
}

// What is not an object is passed on, so that the call refuses it.
function merge(options: Options = {}, more: Options = {}): Options {
  const defined = Object.entries(more ?? {}).filter(([, value]) => value !== undefined);
  return [options, more].find((given) => typeof given !== "object") ?? { ...options, ...Object.fromEntries(defined) };
}

async function leader(source: Source, name: string, options: { after?: bigint; signal?: AbortSignal }): Promise<Leader | undefined> {
  const query = new URLSearchParams({ name: name ?? "" }); // The agent refuses an empty name.
  if (options.after !== undefined) query.set("token", String(options.after));
  const { token, value } = await get<{ token: string; value: string }>(source, `/v1/leader?${query.toString()}`, "token", options.signal);
  return token === "0" ? undefined : { value, token: BigInt(token) };
}

async function holders(source: Source, name: string, signal?: AbortSignal): Promise<Holder[]> {
  const query = new URLSearchParams({ name: name ?? "" });
  try {
    return (await get<{ holders: Holder[] }>(source, `/v1/holders?${query.toString()}`, "holders", signal)).holders;
  } catch (error) {
    throw hasCode(error, "not_found") ? new HoldfastError("holders needs an agent newer than v0.4.0; upgrade it", "not_found") : error;
  }
}

async function get<T>(source: Source, path: string, field: keyof T & string, signal?: AbortSignal): Promise<T> {
  const limits = { timeout: longestWait, signal };
  source.enter();
  try {
    const agent = await source.agent(limits);
    return await agent.get<T>(path, field, signal).catch(async (error: unknown) => {
      if (!agent.gone || !hasCode(error, "no_agent")) throw error;
      return (await source.agent(limits)).get<T>(path, field, signal);
    });
  } finally {
    void source.leave();
  }
}

/**
 * Returns the locks in the store with the given URL, such as "redis://localhost" or "sqlite:". The first
 * call starts an agent, which all clients of that URL share, and which ends with the program.
 */
export function connect(url: string | URL): Client {
  const text = url instanceof URL ? url.href : url;
  if (typeof text !== "string" || !text.trim()) {
    throw new HoldfastError("connect needs the URL of a store; use a server's URL, or sqlite: for the locks of this machine", "invalid");
  }
  const store = PrivateStore.enter(text);
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => (closing ??= store.leave());
  const source = (): Source => {
    if (closing) throw closedError();
    return standIns.at(-1) ?? store;
  };
  return { ...locksOn(source), close, [Symbol.asyncDispose]: close };
}
