// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test as nodeTest } from "node:test";
import { setImmediate as turn } from "node:timers/promises";

import * as holdfast from "../dist/index.js";
import { until } from "./support.mjs";

const token = (lease) => lease.token;
const noWait = { waitMs: 0 };

function test(name, body) {
  nodeTest(name, async (t) => {
    const store = holdfast.testStore();
    t.after(store.close);
    await body(store, t);
  });
}

function record(t) {
  const events = [];
  t.after(holdfast.onEvent(({ type, name, code }) => events.push([type, name, code].join(" ").trim())));
  return events;
}

test("a test's store stands in for all others, and makes names busy", async (store) => {
  const client = holdfast.connect("sqlite:unused");
  const busy = await store.busy("k");
  for (const locks of [holdfast, client, store]) await assert.rejects(locks.withLock("k", token, noWait), { code: "held" });
  await busy.release();
  await client.withLock("k", token, noWait);
  await store.busy("sem", { limit: 3 });
  await assert.rejects(holdfast.withSemaphore("sem", 3, token, noWait), holdfast.HeldError);
  await store.busy("rw", { kind: "write" });
  await assert.rejects(holdfast.withReadLock("rw", token, noWait), holdfast.HeldError);
});

test("a test can take a lease away", async (store) => {
  const work = async (lease) => {
    await store.lose("k");
    assert.ok(lease.signal.aborted);
    await store.busy("k");
  };
  await assert.rejects(holdfast.withLock("k", work), (error) => error.code === "lost" && !error.cause);
  await assert.rejects(store.lose("free"), { code: "not_held" });
});

test("a lease that two callers end at once is released once", async (store) => {
  const lease = await holdfast.acquire("k");
  let second;
  lease.signal.addEventListener("abort", () => (second = lease.release()));
  await lease.release();
  await second;
  let started = false;
  const call = holdfast.withLock("k", ({ signal }) => ((started = true), once(signal, "abort")));
  await until(() => started);
  await Promise.all([store.lose("k"), assert.rejects(call, holdfast.LostError)]);
});

test("a lock object can be run and acquired again and again", async (store) => {
  const lock = holdfast.lock("k", { ttlMs: 60_000 });
  assert.equal(new Set(await Promise.all([lock.run(token), lock.run(token)])).size, 2);
  const lease = await lock.acquire();
  assert.ok(lease.remaining() > 30 && lease.remaining() <= 60);
  await assert.rejects(lock.acquire(noWait), holdfast.HeldError);
  await lease.release();
  await lease[Symbol.asyncDispose]();
  const next = await lock.acquire(noWait);
  await store.lose("k");
  await assert.rejects(next.release(), holdfast.LostError);
});

test("await using releases a lease at the end of its block", async () => {
  {
    await using lease = await holdfast.acquire("k");
    lease.check();
    await assert.rejects(holdfast.acquire("k", noWait), holdfast.HeldError);
  }
  await holdfast.withLock("k", token, noWait);
});

test("several names are taken in the order of their bytes, all or none", async (store, t) => {
  const names = ["\u{1f600}", "b", "\uff61", "a", "b"];
  assert.deepEqual(await holdfast.withLock(names, (lease) => [...lease.tokens.keys()]), ["a", "b", "\uff61", "\u{1f600}"]);
  await store.busy("b");
  const events = record(t);
  await assert.rejects(holdfast.withLock(names, token, noWait), holdfast.HeldError);
  assert.deepEqual(events, ["acquired a", "failed b held", "released a"]);
  await store.busy("a");
  await assert.rejects(holdfast.withLock([], token), { code: "invalid" });
});

test("the loss of one of several names ends their lease", async (store) => {
  const lease = await holdfast.acquire(["a", "b"]);
  await store.lose("b");
  assert.deepEqual([lease.signal.reason.code, lease.remaining()], ["lost", 0]);
  await assert.rejects(lease.release(), /"b" has ended/);
  await store.busy("a");
});

test("a call that loses one name while it waits for another starts again", async (store, t) => {
  const busy = await store.busy("c");
  const events = record(t);
  const count = (event) => events.filter((each) => each === event).length;
  const call = holdfast.withLock(["a", "b", "c"], (lease) => lease.tokens.size, { waitMs: 60_000 });
  await until(() => count("acquired b") === 1);
  await store.lose("a");
  await until(() => count("acquired b") === 2);
  assert.deepEqual([count("released b"), count("acquired a")], [1, 2]);
  await busy.release();
  assert.equal(await call, 3);
});

test("a call fails if maxHoldMs is too short for its names", async (store, t) => {
  const pause = new Int32Array(new SharedArrayBuffer(4));
  t.after(holdfast.onEvent(({ type }) => type === "acquired" && Atomics.wait(pause, 0, 0, 10)));
  const names = Array.from({ length: 100 }, (_, i) => `name ${i}`);
  await assert.rejects(holdfast.withLock(names, assert.fail, { maxHoldMs: 300, waitMs: 20_000 }), { name: "UnavailableError", code: "max_hold" });
});

test("a call that loses a name when its wait is over has lost no work", async (store, t) => {
  t.after(holdfast.onEvent(({ type, name }) => type === "acquired" && name === "a" && store.lose("a")));
  await assert.rejects(holdfast.withLock(["a", "b"], assert.fail, noWait), holdfast.UnavailableError);
  await store.busy("b");
});

test("each lease has two events, whatever another hook does", async (store, t) => {
  const warnings = t.mock.method(process, "emitWarning", () => {});
  t.after(holdfast.onEvent(() => assert.fail("broken")));
  const events = record(t);
  await holdfast.withLock("a", token);
  await assert.rejects(holdfast.withLock("b", () => store.lose("b")));
  await turn();
  assert.deepEqual(events, ["acquired a", "released a", "acquired b", "lost b lost"]);
  assert.equal(warnings.mock.callCount(), 2); // of the hook and of the loss
});

test("times are only in milliseconds", async () => {
  for (const option of ["ttl", "wait", "maxHold"]) {
    await assert.rejects(holdfast.withLock("k", assert.fail, { [option]: 5 }), { code: "invalid", message: new RegExp(`"${option}".*${option}Ms`) });
  }
  await assert.rejects(holdfast.withLock("k", token, { ttlMs: 7_200_000 }), /ttlMs must be/);
  await assert.rejects(holdfast.withLock("k", token, { waitMs: "5" }), /waitMs must be/);
});

test("holders names the program that holds a lock", async (locks) => {
  const held = await locks.withLock("a&b", () => locks.holders("a&b"));
  assert.deepEqual([held.map(({ kind, pid }) => [kind, pid]), await locks.holders("a&b")], [[["mutex", process.pid]], []]);
});

test("no lease has an undefined token", async () => {
  for (const name of ["k", ["k"]]) assert.ok(await holdfast.withLock(name, (lease) => lease.token > 0 && lease.token === lease.tokens.get("k")));
  const lease = await holdfast.acquire(["k"]);
  assert.ok(lease.token > 0);
  await lease.release();
  await assert.rejects(holdfast.withLock(["a", "b"], token), /tokens.get/);
});

test("an undefined option leaves that of the lock object", async (store) => {
  await store.busy("k");
  await assert.rejects(holdfast.lock("k", noWait).run(token, { waitMs: undefined }), holdfast.HeldError);
});

test("an event can be written as JSON", async (_, t) => {
  const lines = [];
  t.after(holdfast.onEvent((event) => lines.push(JSON.stringify(event))));
  const expected = await holdfast.withLock("k", token);
  assert.deepEqual({ ...JSON.parse(lines[0]), durationMs: 0 }, { type: "acquired", name: "k", token: String(expected), durationMs: 0 });
});
