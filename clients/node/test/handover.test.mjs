// These tests need a current agent, and the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { inspect } from "node:util";

import * as holdfast from "../dist/index.js";
import { has, relay } from "./relay.mjs";
import { warningsOf } from "./support.mjs";

const detach = (lease) => lease.detach();
const elsewhere = AsyncResource.bind((f, ...args) => f(...args));
const assertHeld = (name) => assert.rejects(elsewhere(holdfast.acquire, name, { waitMs: 0 }), holdfast.HeldError);
const assertFree = (name) => holdfast.withLock(name, () => {}, { waitMs: 0 });
const problem = (status, code) => ({ status: 200, body: { replies: [{ status, body: { code, error: code } }] } });

test("a detached lock stays held until the function that adopts it has ended", async () => {
  const [handle, token] = await holdfast.withLock("job", async (lease) => {
    const detaching = lease.detach();
    assert.deepEqual([lease.signal.reason.code, lease.remaining()], ["detached", 0]);
    assert.equal(await lease.detach(), await detaching);
    return [await detaching, lease.token];
  }, { ttlMs: 600_000 });
  await assertHeld("job");
  await holdfast.withAdopted(handle, async (lease) => {
    assert.deepEqual([lease.name, lease.token, lease.remaining() > 300], ["job", token, true]);
    await assertHeld("job");
    await assert.rejects(holdfast.withLock("job", assert.fail), { code: "deadlock" });
    await assert.rejects(holdfast.adopt(handle), holdfast.LostError);
  });
  await assertFree("job");
});

test("an explicit lease is handed on, also to and from the command", async () => {
  const first = await holdfast.adopt(execFileSync("holdfast", ["acquire", "--ttl", "1m", "passed"], { stdio: "pipe" }).toString().trim(), { ttlMs: 60_000 });
  const handle = await first.detach();
  await first.release();
  await assertHeld("passed");
  execFileSync("holdfast", ["release", handle], { stdio: "pipe" });
  await assertFree("passed");
});

test("a function that throws after detach leaves the lock, and keeps its error", async () => {
  await assert.rejects(holdfast.withLock("thrown", (lease) => lease.detach().then(() => Promise.reject(new RangeError()))), RangeError);
  await assertHeld("thrown");
});

test("a lease that cannot be detached goes on, and one that has ended says so", async () => {
  const refuse = async (lease) => {
    await assert.rejects(lease.detach(), { code: "invalid" });
    lease.check();
  };
  await holdfast.withWriteLock("rw", refuse);
  await holdfast.withLock(["a", "b"], refuse);
  const ended = await holdfast.withLock("ended", (lease) => lease);
  await assert.rejects(ended.detach(), holdfast.LostError);
});

test("lost replies change neither a detach nor an adoption", async (t) => {
  const seen = new Set();
  await relay(t, async ({ body, forward }) => {
    const [key, reply] = [JSON.stringify(body.requests), await forward()];
    const first = !seen.has(key);
    seen.add(key);
    return first ? undefined : reply;
  });
  await holdfast.withAdopted(await holdfast.withLock("lossy", detach), () => assertHeld("lossy"));
  await assertFree("lossy");
});

test("a detach that fails releases the lock", async (t) => {
  await relay(t, (request) => (has(request, "detach") ? problem(503, "unavailable") : request.forward()));
  await assert.rejects(holdfast.withLock("failed", detach), holdfast.UnavailableError);
  await assertFree("failed");
});

test("an adoption that was abandoned or aborted is not repeated, and frees its lock", async (t) => {
  const long = { ttlMs: 600_000 };
  const handles = [await holdfast.withLock("abandoned", detach, long), await holdfast.withLock("aborted", detach, long)];
  const stop = new AbortController();
  const faults = [() => problem(410, "abandoned"), () => stop.abort()];
  await relay(t, async (request) => {
    const reply = await request.forward();
    return has(request, "adopt") ? faults.shift()() : reply;
  });
  await assert.rejects(holdfast.adopt(handles[0]), { name: "LostError", code: "abandoned" });
  assert.equal(faults.length, 1);
  await assert.rejects(holdfast.adopt(handles[1], { signal: stop.signal }), { name: "AbortError" });
  for (const name of ["abandoned", "aborted"]) await holdfast.withLock(name, () => {}, { waitMs: 15_000 });
});

test("no lease, event, warning or error shows a handle", async (t) => {
  const [shown, warnings] = [[], warningsOf(t)];
  t.after(holdfast.onEvent((event) => shown.push(event)));
  const lease = await holdfast.acquire("secret");
  const handle = await lease.detach();
  await holdfast.withAdopted(handle, (adopted) => shown.push(lease, adopted));
  for (const args of [[handle], [handle.slice(0, -2)], [{ handle }], [Promise.resolve(handle)], [handle, { waitMs: 5 }], [handle, handle]]) {
    await assert.rejects(holdfast.adopt(...args), (error) => shown.push(error) > 0);
  }
  const text = inspect(shown, { depth: 10, showHidden: true, getters: true }) + warnings();
  assert.ok(!text.includes(handle.slice(4, 24)));
  const events = shown.filter(({ type }) => type).map(({ type, code }) => [type, code]);
  assert.deepEqual(events.slice(0, 3), [["acquired", undefined], ["released", "detached"], ["acquired", undefined]]);
});
