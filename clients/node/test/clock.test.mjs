// test/clients runs these tests.

import assert from "node:assert/strict";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { test } from "node:test";

import { importSource } from "./support.mjs";

const onLinux = { skip: process.platform !== "linux" };

// fakeClocks returns the module, and the seconds that its clocks show.
async function fakeClocks(t) {
  const time = { awake: 0, suspended: 0, wallStep: 0 };
  t.mock.method(process, "uptime", () => time.awake);
  t.mock.method(Date, "now", () => Math.floor(1000 * (time.awake + time.suspended + time.wallStep)));
  const readings = t.mock.method(os, "uptime", () => 500 + time.awake + time.suspended).mock;
  syncBuiltinESMExports();
  return { time, readings, ...(await importSource("clock")) };
}

test("calls that follow each other closely share a reading of the system's uptime", onLinux, async (t) => {
  const { time, readings, now } = await fakeClocks(t);
  for (; time.awake < 0.09; time.awake += 1 / 256) assert.equal(now().coarse, 500 + time.awake);
  assert.equal(readings.callCount(), 1);
});

test("a suspend counts at once", onLinux, async (t) => {
  const { time, now, since } = await fakeClocks(t);
  const start = now();
  time.suspended = 60;
  assert.ok(since(start) > 59.9);
});

test("a suspend that a step of the wall clock hides counts after 0.1 s", onLinux, async (t) => {
  const { time, now, since } = await fakeClocks(t);
  const start = now();
  Object.assign(time, { awake: 0.1, suspended: 60, wallStep: -60 });
  assert.ok(since(start) > 60);
});
