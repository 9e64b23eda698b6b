// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";

import * as holdfast from "../dist/index.js";
import { until, warningsOf } from "./support.mjs";

const noProgress = { name: "LostError", code: "no_progress" };

function setUp(t) {
  const store = holdfast.testStore();
  t.after(() => store.close());
  return warningsOf(t);
}

// skipTime returns a function that moves the clock of this thread.
function skipTime(t) {
  let skipped = 0;
  const uptime = process.uptime;
  t.mock.method(process, "uptime", () => uptime() + skipped);
  return (seconds) => (skipped += seconds);
}

test("a hung leader is reported and deposed, but keeps its lock until its function ends", async (t) => {
  const warnings = setUp(t);
  let ended = false;
  const standBy = holdfast.election("k", "", { waitMs: 0 });
  const lease = await holdfast.election("k", "v", { progressTimeoutMs: 500, ttlMs: 600_000 }).acquire();
  lease.signal.addEventListener("abort", () => (ended = true));
  await until(() => ended);
  assert.match(warnings(), /^the lease on "k" has ended: .*no progress.*$/);
  await until(async () => !(await holdfast.leader("k")));
  await assert.rejects(standBy.acquire(), holdfast.HeldError);
  await assert.rejects(lease.release(), noProgress);
  await standBy.run(() => {});
  assert.equal(warnings(), "");
});

test("neither a release nor the end of maxHoldMs is reported", async (t) => {
  const warnings = setUp(t);
  await holdfast.withLock("k", (lease) => lease.progress());
  assert.equal(warnings(), "");
  await assert.rejects(holdfast.withLock("k", ({ signal }) => once(signal, "abort"), { maxHoldMs: 500 }), (error) => error.code === "max_hold" && !error.cause);
  assert.equal(warnings(), "");
});

test("closing a test's store reports no loss", async (t) => {
  const warnings = warningsOf(t);
  const store = holdfast.testStore();
  await store.busy("k");
  await store.close();
  assert.equal(warnings(), "");
});

test("a useless timeout is refused", async (t) => {
  setUp(t);
  for (const progressTimeoutMs of [0, 5, NaN, "5000"]) {
    await assert.rejects(holdfast.withElection("k", "", assert.fail, { progressTimeoutMs }), { code: "invalid" });
  }
  await assert.rejects(holdfast.withLock("k", assert.fail, { progressTimeoutMs: 5000 }), { code: "invalid" });
});

test("progress restarts the timeout until it is late", async (t) => {
  setUp(t);
  const lease = await holdfast.election("k", "", { progressTimeoutMs: 100_000, ttlMs: 3_600_000 }).acquire();
  const skip = skipTime(t);
  for (let i = 0; i < 5; i++) {
    skip(70);
    lease.progress();
  }
  skip(100);
  for (const call of [lease.progress, lease.progress, lease.check]) assert.throws(call, noProgress);
  await assert.rejects(lease.release(), noProgress);
});
