// Tests without a server.

import { invalid, nameFrom, optionsFrom } from "./arguments";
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
export function testStore(options?: TestStoreOptions): TestStore {
  const store = new PrivateStore("memory:", true); // A test needs no warning about other processes.
  const { maxWaitMs } = optionsFrom(options, ["maxWaitMs"]);
  if (maxWaitMs !== undefined) store.maxWait = milliseconds(0, 1e12)("maxWaitMs", maxWaitMs);
  standIns.push(store);
  let closing: Promise<void> | undefined;
  const shutDown = async (): Promise<void> => {
    standIns.splice(standIns.indexOf(store), 1);
    const losses = [...store.leases].map((lease) => lease.lose({ warn: false }));
    await Promise.all([store.stop(), ...losses]);
  };
  const close = (): Promise<void> => (closing ??= shutDown());
  return {
    ...locksOn(() => store),
    busy: (name, options) => busy(store, name, options),
    lose: (name) => lose(store, name),
    close,
    [Symbol.asyncDispose]: close,
  };
}

async function busy(store: PrivateStore, name: string, options: Parameters<TestStore["busy"]>[1]): Promise<Releasable> {
  const { limit, kind } = optionsFrom(options, ["limit", "kind"]);
  const source = (): PrivateStore => store;
  if (limit === undefined) return holdAsOther({ source, name, kind: kind ?? "mutex" }, { waitMs: 0 });
  if (kind !== undefined) throw invalid("both limit and kind are given; for a semaphore, give only limit");
  return holdAsOther({ source, name, kind: "permit", fields: { limit } }, { waitMs: 0, permits: limit });
}

async function lose(store: PrivateStore, given: string): Promise<void> {
  const name = nameFrom(given);
  const leases = [...store.leases].filter((lease) => lease.name === name);
  if (leases.length === 0) throw new HoldfastError(`no lease on ${JSON.stringify(name)} is held`, "not_held");
  await Promise.all(leases.map((lease) => lease.lose({ warn: true })));
}
