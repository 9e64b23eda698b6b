// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import * as holdfast from "../dist/index.js";
import { until, warningsOf } from "./support.mjs";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc");
const elsewhere = AsyncResource.bind((f, ...args) => f(...args));
const names = (text) => text.match(/"\w+"/g)?.sort() ?? [];

test("only a long wait behind the program's own explicit lease warns, and only once", async (t) => {
  const [store, warnings] = [holdfast.testStore(), warningsOf(t)];
  t.after(store.close);
  const permit = (name) => holdfast.semaphore(name, 2).acquire();
  const leases = await Promise.all([
    ...[holdfast.acquire("own"), holdfast.readLock("read").acquire(), permit("full"), permit("full")],
    ...[store.busy("other"), permit("shared")],
  ]);
  const options = { ttlMs: 300, waitMs: 1000 };
  const wait = (lock) => assert.rejects(elsewhere(lock.acquire, options), holdfast.HeldError);
  await holdfast.withLock("function", () =>
    holdfast.withSemaphore("shared", 2, () => {
      const mutexes = ["own", "own", "other", "function"].map((name) => holdfast.lock(name));
      const others = [holdfast.writeLock("read"), holdfast.semaphore("full", 2), holdfast.semaphore("shared", 2)];
      return Promise.all([...mutexes, ...others].map(wait));
    }),
  );
  const ownWaits = warnings().split("\n").filter((text) => text.includes("holds itself"));
  assert.deepEqual(names(ownWaits.join()), ['"full"', '"own"', '"read"']);
  await Promise.all(leases.map((lease) => lease.release()));
});

test("a lease that was dropped without a release warns, and stays held", async (t) => {
  const [store, warnings] = [holdfast.testStore(), warningsOf(t)];
  t.after(store.close);
  const release = await holdfast.acquire("kept").then((lease) => lease.release);
  await holdfast.acquire("released").then((lease) => lease.release());
  await store.busy("busy").then(() => {});
  await holdfast.acquire("dropped").then(() => {});
  await holdfast.acquire(["first", "second"]).then(() => {});
  let text = "";
  await until(() => (collectGarbage(), names((text += warnings())).length >= 3));
  assert.deepEqual(names(text), ['"dropped"', '"first"', '"second"']);
  await assert.rejects(holdfast.acquire("dropped", { waitMs: 0 }), holdfast.HeldError);
  await release();
});
