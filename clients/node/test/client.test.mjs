// These tests need an agent, and the command on the PATH. test/clients runs them.
// They also pass with the last release's agent.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "../dist/index.js";

const token = (lease) => lease.token;
const noWait = { waitMs: 0 };
const fail = () => Promise.reject(new RangeError());

// elsewhere calls a function as an unrelated caller.
const elsewhere = AsyncResource.bind((f, ...args) => f(...args));

test("a function excludes others until it ends", async () => {
  const first = await holdfast.withLock("a/ä", async (lease) => {
    await assert.rejects(elsewhere(holdfast.withLock, "a/ä", token, noWait), holdfast.HeldError);
    await assert.rejects(holdfast.withLock("a/ä", token), { name: "HoldfastError", code: "deadlock" });
    await assert.rejects(holdfast.withLock("a/ä", token, noWait), { name: "HeldError", code: "deadlock" });
    return lease;
  });
  assert.throws(first.check, holdfast.LostError);
  await assert.rejects(holdfast.withLock("a/ä", fail), RangeError);
  assert.ok((await holdfast.withLock("a/ä", token, noWait)) > first.token);
});

test("a loss aborts the signal and is thrown", async () => {
  const work = ({ signal }) => {
    execFileSync("holdfast", ["unlock", "--yes", "revoked"], { stdio: "pipe" });
    return sleep(60_000, undefined, { signal });
  };
  await assert.rejects(
    holdfast.withLock("revoked", work, { ttlMs: 6000 }),
    (error) => error instanceof holdfast.LostError && error.cause.name === "AbortError",
  );
});

test("a blocked event loop keeps a mutex, but loses an election to a leader with a greater token", async () => {
  const campaign = `import * as holdfast from ${JSON.stringify(import.meta.resolve("../dist/index.js"))};
    await holdfast.withElection("blocked", "next", (lease) => console.log(String(lease.token)));`;
  let seen;
  const lead = (lease) => {
    const next = BigInt(execFileSync(process.execPath, ["--input-type=module", "--eval", campaign]).toString());
    seen = [next > lease.token, lease.signal.aborted, lease.remaining(), lease.signal.aborted];
  };
  const work = () => assert.rejects(holdfast.withElection("blocked", "first", lead, { ttlMs: 4000 }), holdfast.LostError);
  await holdfast.withLock("busy", work, { ttlMs: 4000 });
  assert.deepEqual(seen, [true, false, 0, true]);
});

test("an aborted wait leaves nothing", async () => {
  await holdfast.withLock("left", () =>
    assert.rejects(elsewhere(holdfast.withLock, "left", fail, { signal: AbortSignal.timeout(200) }), { name: "TimeoutError" }),
  );
  assert.ok(await holdfast.withLock("left", token, { waitMs: 15_000 }));
});

test("readers and permits are shared", async () => {
  await holdfast.withReadLock("rw", async () => {
    await elsewhere(holdfast.withReadLock, "rw", token, noWait);
    await assert.rejects(elsewhere(holdfast.withWriteLock, "rw", token, noWait), holdfast.HeldError);
  });
  await holdfast.withSemaphore("sem", 2, async () => {
    await elsewhere(holdfast.withSemaphore, "sem", 2, token, noWait);
    await assert.rejects(elsewhere(holdfast.withSemaphore, "sem", 2, token, { waitMs: 0, permits: 2 }), holdfast.HeldError);
  });
});

test("the leader is published", async () => {
  const [after, seen] = await holdfast.withElection("a&b", "here", async (lease) => [lease.token, await holdfast.leader("a&b")]);
  assert.deepEqual([seen, await holdfast.leader("a&b", { after })], [{ value: "here", token: after }, undefined]);
});

test("a tick is repeated only after a failure or an interruption", async () => {
  const tick = (work) => holdfast.withTick("job", "CRON_TZ=UTC 0 0 1 1 *", work, { attempts: 4 });
  await assert.rejects(tick(fail), RangeError);
  await tick((lease) => lease.markInterrupted());
  assert.deepEqual(await tick((lease) => [lease.attempt, lease.tick.getUTCMonth()]), [3, 0]);
  await assert.rejects(tick(token), holdfast.NotDueError);
});

test("mistakes are named", async () => {
  await assert.rejects(holdfast.withLock("k", token, { ttlMs: 7_200_000 }), /ttlMs must be/);
  await assert.rejects(holdfast.withLock("k", token, { timeout: 1 }), /timeout/);
  await assert.rejects(holdfast.withLock("k", noWait, token), /options after it/);
  await assert.rejects(holdfast.withLock("k", token, 10), TypeError);
  await assert.rejects(holdfast.withLock("k", token, { ttlMs: Infinity }), /ttlMs must be/);
  await assert.rejects(holdfast.withLock("k", () => (async function* () {})()), /loop over it inside/);
  delete process.env.HOLDFAST_AGENT;
  delete process.env.HOLDFAST_STORE;
  await assert.rejects(holdfast.withLock("k", token), /holdfast agent -- node/);
});
