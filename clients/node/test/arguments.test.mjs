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
    [() => withLock("k", nothing, { ttlMs: "5" }), /ttlMs must be a number/],
    [() => withLock("k", nothing, { ttlMs: 5n }), /ttlMs must be a number/],
    [() => withLock("k", nothing, { fair: "false" }), /fair must be true or false/],
    [() => withReadLock("k", nothing, { fair: true }), /"fair".*this call has/],
    [() => withSemaphore(["a", "b"], 2, nothing), /name must be a string/],
    [() => withSemaphore("k", "3", nothing), /limit must be a whole number/],
    [() => withTick("k", undefined, nothing), /schedule must be/],
    [() => withTick("k", "* * * * *", nothing, { attempts: 1.5 }), /attempts must be a whole number/],
    [() => holders(["a", "b"]), /name must be a string/],
    [() => leader({ name: "k" }), /name must be a string/],
    [() => leader("k", { after: { token: 1n } }), /after must be/],
    [() => leader("k", { after: 2 ** 53 }), /may have been rounded/],
  ]) {
    await assert.rejects(async () => call(), { message }, String(call));
  }
});

test("an argument that would have no effect is refused", async () => {
  for (const [call, message] of [
    [() => withLock("k", nothing, { onLockLost() {} }), /unknown option "onLockLost".*signal/],
    [() => withLock("k", nothing, { ttlMs: () => 5 }), /ttlMs must be a number/],
    [() => withLock("k", nothing, { kind: "read" }), /unknown option "kind"/],
    [() => withLock("k", nothing, { max_hold: 200 }), /unknown option "max_hold".*maxHoldMs/],
    [() => withSemaphore("s", 2, nothing, { limit: 5 }), /unknown option "limit"/],
    [() => withSemaphore("s", 2, nothing, { fair: false }), /unknown option "fair"/],
    [() => withTick("t", "* * * * *", nothing, { attempts: 0 }), /attempts must be a whole number/],
    [() => withLock("k", nothing, AbortSignal.abort()), /options are an AbortSignal; pass a plain object/],
    [() => withLock("k", nothing, new Map([["waitMs", 0]])), /options are a Map/],
    [() => withElection("e", () => "value", nothing), /value must be a string/],
    [() => holders(42), /name must be a string/],
    [() => holders("k", { waitMs: 5 }), /unknown option "waitMs"/],
    [() => leader("k", 5n), /options are a bigint.*after/],
    [() => holdfast.connect("sqlite:unused", { password: "secret" }), /^(?!.*secret)unknown option "password"/],
    [() => holdfast.connect("sqlite:unused", { releaseAtExit: "false" }), /true or false/],
    [() => holdfast.testStore("redis://:secret@localhost"), /^(?!.*secret)the options are a string/],
    [() => store.busy("b", { permits: 2 }), /unknown option "permits"/],
    [() => store.busy("b", { limit: 2, kind: "read" }), /give only limit/],
  ]) {
    await assert.rejects(async () => call(), { message }, String(call));
  }
});

test("an inherited option counts", async () => {
  assert.equal(await withLock("k", seconds, Object.create({ ttlMs: 200_000 })), 200);
});

test("a name that is cut inside a character works, with a warning", async (t) => {
  const warnings = warningsOf(t);
  await withLock(["k\ud800", "k\ud801"], nothing);
  assert.match(warnings(), /half of a surrogate pair/);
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
  assert.equal(await withLock(id, (lease) => lease.name, { ttlMs: undefined, waitMs: null, other: undefined, signal: null }), "id");
  await (await acquire("k", null)).release();
  await holdfast.writeLock("rw").run(nothing);
  assert.equal(await lock("k", { ttlMs: 600_000 }).run(seconds, { ttlMs: 200_000 }), 200);
  assert.equal(await lock("k", { ttlMs: 600_000 }).run(seconds, { ttlMs: null }), 100);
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

test("an object of any class gives the options that it has", async () => {
  const controller = new AbortController();
  controller.abort(new Error("stopped"));
  await assert.rejects(withLock("k", nothing, controller), /stopped/);
  await assert.rejects(holders("k", controller), /stopped/);
});
