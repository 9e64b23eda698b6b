// The calls that the module, connect and the store for tests have in common.

import { flagFrom, invalid, optionsFrom } from "./arguments";
import { HoldfastError } from "./errors";
import { closedError, PrivateStore } from "./private";
import type { Kind } from "./protocol";
import { holders, leader } from "./queries";
import { hold, run } from "./run";
import type { Source } from "./source";
import { type Target, wishOf } from "./target";
import type { Client, ConnectOptions, Lock, Locks, Options } from "./types";

/** @internal The stores of tests. The last one takes the place of all others. */
export const standIns: Source[] = [];

/** @internal */
export function locksOn(source: () => Source, releaseAtExit = false): Locks {
  type Name = string | readonly string[];
  type Work = (lease: never) => never;
  const target = (name: Name, kind: Kind, fields?: Target["fields"]): Target => ({ source, releaseAtExit, name, kind, fields });
  return {
    withLock: (name: Name, work: Work, options?: Options) => run(target(name, "mutex"), work, options),
    withReadLock: (name: Name, work: Work, options?: Options) => run(target(name, "read"), work, options),
    withWriteLock: (name: Name, work: Work, options?: Options) => run(target(name, "write"), work, options),
    withSemaphore: (name, limit, work, options) => run(target(name, "permit", { limit }), work, options),
    withElection: (name, value, work, options) => run(target(name, "election", { value }), work, options),
    withTick: (name, schedule, work, options) => run(target(name, "once", { schedule }), work, options),
    withOnce: (name, every, work, options) => run(target(name, "once", { every }), work, options),
    withAdopted: (handle, work, options) => run({ source, releaseAtExit, handle }, work, options),
    adopt: (handle, options) => hold({ source, releaseAtExit, handle }, options) as never,
    acquire: (name: Name, options?: Options) => hold(target(name, "mutex"), options) as never,
    lock: (name: Name, options?: Options) => reusable(target(name, "mutex"), options),
    readLock: (name: Name, options?: Options) => reusable(target(name, "read"), options),
    writeLock: (name: Name, options?: Options) => reusable(target(name, "write"), options),
    semaphore: (name, limit, options) => reusable(target(name, "permit", { limit }), options),
    election: (name, value, options) => reusable(target(name, "election", { value }), options),
    leader: (name, options) => leader(source, name, options),
    holders: (name, options) => holders(source, name, options),
  };
}

// In other libraries, a call named lock takes the lock. Code that expects that must not go on in silence.
const takesNoLock =
  "this call returns a lock object, and takes no lock; use that object's run or acquire, or call withLock(name, fn) or acquire(name, { ttlMs })";
const awaited = `a lock object was awaited: ${takesNoLock}; to return the object from an async function, wrap it, as in { lock }`;

function reusable(target: Target, options: Options | undefined): Lock<never> {
  if (options !== undefined && typeof options !== "object") throw new TypeError(takesNoLock);
  wishOf(target, [options]);
  const lock: Lock<never> = {
    run: (work, more) => run(target, work, options, more),
    acquire: (more) => hold(target, options, more) as never,
  };
  return Object.defineProperty(lock, "then", { get: refuseAwait });
}

/** An await reads the property then at once, so only an error from its getter has the program's stack. */
function refuseAwait(): Promise<never>["then"] {
  const error = new TypeError(awaited);
  return (onValue, onError) => Promise.reject(error).then(onValue, onError);
}

/**
 * Returns the locks in the store with the given URL, such as "redis://localhost" or "sqlite:". The first
 * call starts an agent, which all clients of that URL and label share, and which ends with the program.
 */
export function connect(url: string | URL, options?: ConnectOptions): Client {
  const given = optionsFrom(options, ["label", "releaseAtExit"]);
  const releaseAtExit = flagFrom("releaseAtExit", given.releaseAtExit ?? false);
  const label = given.label ?? undefined;
  if (label !== undefined && typeof label !== "string") throw invalid("label must be a string");
  const text = url instanceof URL ? url.href : url;
  if (typeof text !== "string" || !text.trim()) {
    throw new HoldfastError("connect needs the URL of a store; use a server's URL, or sqlite: for the locks of this machine", "invalid");
  }
  const store = PrivateStore.enter(text, label);
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => (closing ??= store.leave());
  const source = (): Source => {
    if (closing) throw closedError();
    return standIns.at(-1) ?? store;
  };
  return { ...locksOn(source, releaseAtExit), close, [Symbol.asyncDispose]: close };
}
