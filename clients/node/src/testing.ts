// Tests without a server.

import { HoldfastError } from "./errors";
import { locksOn, standIns } from "./locks";
import { PrivateStore } from "./private";
import { hold, type Target } from "./run";
import type { TestStore } from "./types";

/** Returns an empty store in memory. Until it is closed, it also serves the module's functions and all clients. */
export function testStore(): TestStore {
  const store = new PrivateStore("memory:", true); // A test needs no warning about other processes.
  standIns.push(store);
  let closing: Promise<void> | undefined;
  const shutDown = async (): Promise<void> => {
    standIns.splice(standIns.indexOf(store), 1);
    const losses = [...store.leases].map((lease) => lease.lose());
    await Promise.all([store.stop(), ...losses]);
  };
  const close = (): Promise<void> => (closing ??= shutDown());
  return {
    ...locksOn(() => store),
    busy(name, { limit, kind = "mutex" } = {}) {
      const fields: Target["fields"] = limit === undefined ? { kind } : { kind: "permit", limit, permits: limit };
      return hold({ source: () => store, name, fields }, { wait: 0 }, []);
    },
    async lose(name) {
      const leases = [...store.leases].filter((lease) => lease.name === name);
      if (leases.length === 0) throw new HoldfastError(`no lease on ${JSON.stringify(name)} is held`, "not_held");
      await Promise.all(leases.map((lease) => lease.lose()));
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
