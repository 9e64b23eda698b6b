// Run by Bun, whose threads count their uptime from their own start, and whose system uptime is in whole seconds.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "holdfast";

process.on("warning", (warning) => assert.fail(warning));
await sleep(6000); // The process is older than a TTL when the thread for renewals starts.

const locks = process.env.HOLDFAST_AGENT ? holdfast : holdfast.connect(process.env.HOLDFAST_STORE);
await locks.withLock("k", (lease) => {
  for (const end = performance.now() + 9000; performance.now() < end; spawnSync("sleep", ["0.05"])) {
    const left = lease.remaining();
    assert.ok(left > 0 && left <= 4, `${left} s are left`);
  }
  assert.equal(spawnSync("holdfast", ["run", "--no-wait", "k", "--", "true"]).status, 75);
}, { ttlMs: 4000 });

// A deadline that is not renewed runs down evenly.
await assert.rejects(locks.withLock("limited", async (lease) => {
  const deadlines = [];
  for (let left; (left = lease.remaining()) > 0; await sleep(50)) deadlines.push(performance.now() / 1000 + left);
  assert.ok(Math.max(...deadlines) - Math.min(...deadlines) < 0.5, String(deadlines));
}, { maxHoldMs: 3000 }), (error) => error.code === "max_hold" && !error.cause);

// The program exits whether or not it closes its client.
if (process.argv[2] === "close") await locks.close();
