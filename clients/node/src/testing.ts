// Tests without a server.

import { countingArguments, lenientOptions, nameFrom, warnIgnored, warnOfExtra, withoutCallback } from "./arguments";
import { HoldfastError } from "./errors";
import { locksOn, standIns } from "./locks";
import { milliseconds } from "./options";
import { PrivateStore } from "./private";
import { holdAsOther } from "./run";
import type { Releasable, TestStore, TestStoreOptions } from "./types";

/**
 * Returns an empty store in memory. Until it is closed, it also serves the module's functions and all clients.
 * Neither fake timers nor nock affect leases. The periods of withOnce run in real time too, so make them settings.
 *
 * A test on a real server must release its locks. All clients of one URL share an agent, so a forgotten lease
 * can make the next test wait, even after FLUSHDB and a new connect.
 */
export function testStore(): TestStore;
/** The same with options. */
export function testStore(options?: TestStoreOptions): TestStore;
export function testStore(options?: TestStoreOptions, ...extra: unknown[]): TestStore {
  warnOfExtra("testStore", extra);
  const store = new PrivateStore("memory:", true); // A test needs no warning about other processes.
  const { maxWaitMs } = lenientOptions(options, ["maxWaitMs"]);
  if (maxWaitMs !== undefined) store.maxWait = milliseconds(0, 1e12)("maxWaitMs", maxWaitMs);
  standIns.push(store);
  let closing: Promise<void> | undefined;
  const shutDown = async (): Promise<void> => {
    standIns.splice(standIns.indexOf(store), 1);
    const losses = [...store.leases].map((lease) => lease.lose());
    await Promise.all([store.stop(), ...losses]);
  };
  const close = (): Promise<void> => (closing ??= shutDown());
  const controls = countingArguments<Pick<TestStore, "busy" | "lose">>({
    busy: (name, options) => busy(store, name, options),
    lose: (name) => lose(store, name),
  });
  return { ...locksOn(() => store), ...controls, close: withoutCallback("close", close), [Symbol.asyncDispose]: close };
}

async function busy(store: PrivateStore, name: string, options: Parameters<TestStore["busy"]>[1]): Promise<Releasable> {
  const { limit, kind } = lenientOptions(options, ["limit", "kind"]);
  const source = (): PrivateStore => store;
  if (limit === undefined) return holdAsOther({ source, name, kind: kind ?? "mutex" }, { wait: 0 });
  if (kind !== undefined) warnIgnored("kind", "a name with a limit is a semaphore");
  return holdAsOther({ source, name, kind: "permit", fields: { limit } }, { wait: 0, permits: limit });
}

async function lose(store: PrivateStore, given: string): Promise<void> {
  const name = nameFrom(given);
  const leases = [...store.leases].filter((lease) => lease.name === name);
  if (leases.length === 0) throw new HoldfastError(`no lease on ${JSON.stringify(name)} is held`, "not_held");
  await Promise.all(leases.map((lease) => lease.lose()));
}
