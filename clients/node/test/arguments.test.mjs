// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "../dist/index.js";
import { warningsOf } from "./support.mjs";

const { acquire, holders, leader, lock, withElection, withLock, withReadLock, withSemaphore, withTick } = holdfast;
const store = holdfast.testStore();
after(store.close);

const nothing = () => {};
const seconds = (lease) => Math.ceil(lease.remaining() / 100) * 100;

test("a call that could lock nothing, or the wrong thing, is refused with the remedy", async () => {
  for (const [call, message] of [
    [() => lock("k", 5000), /takes no lock.*acquire\(/],
    [() => holdfast.readLock("k", nothing), /takes no lock/],
    [() => holdfast.semaphore("k", 3, 5000), /takes no lock/],
    [() => holdfast.semaphore("k", { limit: 3 }), /limit must be a whole number/],
    [() => holdfast.election("k", { ttlMs: 5000 }), /value must be a string/],
    [() => lock(undefined), /name must be a string/],
    [() => lock("k", { acquireTimeout: 100 }), /"acquireTimeout".*ttlMs, waitMs, maxHoldMs, signal, fair/],
    [() => acquire(["a", "b"], 5000), /ttlMs/],
    [() => acquire("k", nothing), /withLock/],
    [() => acquire(new Set(["a"])), /name must be a string/],
    [() => acquire(new Array(2)), /name must be a string/],
    [() => lock("k").acquire(5000), /ttlMs/],
    [() => withLock("k", nothing, { signal: new AbortController() }), /must be an AbortSignal/],
    [() => withLock("k", nothing, { ttl: "5" }), /ttl must be a number/],
    [() => withLock("k", nothing, { ttl: 5n }), /ttl must be a number/],
    [() => withLock("k", nothing, { fair: "false" }), /fair must be true or false/],
    [() => withReadLock("k", nothing, { fair: true }), /"fair".*this call has/],
    [() => withSemaphore(["a", "b"], 2, nothing), /name must be a string/],
    [() => withSemaphore("k", "3", nothing), /limit must be a whole number/],
    [() => withTick("k", undefined, nothing), /schedule must be/],
    [() => withTick("k", "* * * * *", nothing, { attempts: 1.5 }), /attempts must be a whole number/],
    [() => holders(["a", "b"]), /name must be a string/],
    [() => leader({ name: "k" }), /name must be a string/],
    [() => leader("k", { after: { token: 1n } }), /after must be/],
  ]) {
    await assert.rejects(async () => call(), { message }, String(call));
  }
});

test("a call that works without one of its arguments warns", async (t) => {
  const warnings = warningsOf(t);
  for (const [call, message] of [
    [() => withLock("k", nothing, { onLockLost() {} }), /"onLockLost".*lease\.signal/],
    [() => withLock("k", nothing, { waitMs: 0, ttl: () => 5 }), /"ttl" is ignored/],
    [() => withLock("k", nothing, { kind: "read" }), /"kind" is ignored/],
    [() => withSemaphore("s", 2, nothing, { limit: 5 }), /"limit" is ignored/],
    [() => withLock("k", nothing, { maxHold: 0 }), /"maxHold" is ignored/],
    [() => withLock("k", nothing, AbortSignal.abort()), /AbortSignal as the options is ignored/],
    [() => withLock("k", nothing, new Map([["waitMs", 0]])), /Map as the options is ignored/],
    [() => withLock("k", nothing, Object.create({ waitMs: 0 })), /"waitMs" is ignored/],
    [() => withLock("k", nothing, {}, { waitMs: 0 }), /withLock ignores/],
    [() => lock("k").run(nothing, {}, 5), /run ignores/],
    [() => withElection("e", () => "value", nothing), /value is ignored/],
    [() => withLock(["k\ud800", "k\ud801"], nothing), /half of a surrogate pair/],
    [async () => assert.equal(await withLock("k", seconds, { TTL: 200 }), 200), /write.*"TTL" as ttl/],
    [async () => assert.equal(await withLock("k", seconds, { ttl: 600, max_hold: 200 }), 200), /"max_hold" as maxHold/],
    [async () => (await acquire("k")).release(nothing), /release calls no function/],
    [() => holdfast.connect("sqlite:unused").close(nothing), /close calls no function/],
    [() => holders(42), /a name should be a string/],
    [() => holders("k", { waitMs: 5 }), /"waitMs" is ignored/],
    [() => leader("k", 5n), /bigint as the options is ignored/],
    [() => holdfast.connect("sqlite:unused", { password: "secret" }).close(), /^(?!.*secret).*"password" is ignored/],
    [() => holdfast.testStore({}, "redis://localhost").close(), /testStore ignores/],
    [() => holdfast.testStore("redis://localhost").close(), /ignore/],
    [() => holdfast.onEvent(nothing, "lost")(), /onEvent ignores/],
    [async () => (await store.busy("b", { permits: 2 })).release(), /"permits" is ignored/],
    [async () => (await store.busy("b2", { limit: 2, kind: "read" })).release(), /"kind" is ignored/],
  ]) {
    await call();
    assert.match(warnings(), message, String(call));
  }
});

test("to await a lock object is an error, and leaves the object usable", async () => {
  const { readLock, writeLock, semaphore, election } = holdfast;
  const refusal = { name: "TypeError", message: /takes no lock.*acquire\(/, stack: /arguments\.test\.mjs/ };
  for (const object of [lock("k"), lock(["k", "l"]), readLock("r"), writeLock("r"), semaphore("s", 2), election("e", "v")]) {
    await assert.rejects(async () => void (await object), refusal);
    await assert.rejects(object.then(assert.fail), refusal);
    await object.run(nothing);
  }
});

test("the stack of a refusal begins near the program's call", async () => {
  await store.busy("busy");
  for (const name of ["busy", ["a", "busy"]]) {
    for (const call of [() => withLock(name, nothing, { waitMs: 0 }), () => acquire(name, { waitMs: 0 })]) {
      const refused = async () => void (await call());
      await assert.rejects(refused, { name: "HeldError", stack: /^HeldError: lock "busy".*(\n.*){0,2}\n.*arguments\.test\.mjs/ });
    }
  }
});

test("arguments that mean what they say get no warning", async (t) => {
  const warnings = warningsOf(t);
  const id = { toJSON: () => "id" };
  assert.equal(await withLock(id, (lease) => lease.name, { ttlMs: undefined, wait: null, other: undefined, signal: null }), "id");
  await withSemaphore("s", 2, nothing, { fair: false });
  await (await acquire("k", null)).release();
  await holdfast.writeLock("rw").run(nothing);
  assert.equal(await lock("k", { ttl: 600 }).run(seconds, { ttlMs: 200_000 }), 200);
  assert.equal(await lock("k", { ttl: 600 }).run(seconds, { ttl: null }), 100);
  await sleep(5);
  assert.equal(warnings(), "");
});

test("a test store's limit ends longer waits, and lengthens none", { timeout: 60_000 }, async () => {
  for (const [maxWaitMs, waitMs] of [[0, undefined], [10, 3_600_000], [3_600_000, 0]]) {
    const limited = holdfast.testStore({ maxWaitMs });
    await limited.busy("k");
    for (const name of ["k", ["a", "k"]]) await assert.rejects(holdfast.withLock(name, assert.fail, { waitMs }), holdfast.HeldError);
    const handle = await (await holdfast.acquire("a")).detach();
    assert.equal(await holdfast.withAdopted(handle, (lease) => lease.name), "a");
    await limited.close();
  }
  assert.throws(() => holdfast.testStore({ maxWaitMs: -1 }), /maxWaitMs must be/);
});
