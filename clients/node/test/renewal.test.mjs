// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import * as holdfast from "../dist/index.js";
import { importSource, until } from "./support.mjs";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc");
const { Slab } = await importSource("slab");
const { now } = await importSource("clock");

const slots = 64;
const grant = { token: "9007199254740993", valid: 600 };
const names = (prefix, length) => Array.from({ length }, (_, i) => prefix + i);
const collect = (slab) => [...new Slab(slab.memory).collect("address")];

// noticesOf returns a list that gets each message to the worker. It keeps no slab in memory.
function noticesOf(t) {
  const { postMessage } = MessagePort.prototype;
  const notices = [];
  MessagePort.prototype.postMessage = function (message, ...rest) {
    if (message?.memory) notices.push({ delay: message.delay, memory: new WeakRef(message.memory) });
    postMessage.call(this, message, ...rest);
  };
  t.after(() => (MessagePort.prototype.postMessage = postMessage));
  return notices;
}

// blockUntilRenewed fails if a lease ends first.
function blockUntilRenewed(leases) {
  const deadlineOf = (lease) => (lease.check(), process.uptime() + lease.remaining());
  const cell = new Int32Array(new SharedArrayBuffer(4));
  for (const [lease, first] of leases.map((lease) => [lease, deadlineOf(lease)])) {
    while (deadlineOf(lease) < first + 1) Atomics.wait(cell, 0, 0, 5);
  }
}

test("leases are renewed although the event loop blocks right after their grants", async (t) => {
  t.after(holdfast.testStore().close);
  const options = { ttlMs: 9000 };
  const leases = await Promise.all(names("k", 2 * slots + 1).map((name) => holdfast.acquire(name, options)));
  blockUntilRenewed(leases);
  await holdfast.withLock("after the collection", (lease) => blockUntilRenewed([lease]), options);
  await Promise.all(leases.map((lease) => lease.release()));
});

test("a short lease does not wait for the collection of a long lease's slab", async (t) => {
  t.after(holdfast.testStore().close);
  await holdfast.holders("k");
  const [notices, frozen] = [noticesOf(t), process.uptime()];
  t.mock.method(process, "uptime", () => frozen);
  await holdfast.withLock("long", () => holdfast.withLock("short", () => {}, { ttlMs: 3000 }));
  assert.equal(notices[0].delay, 0.1);
  assert.ok(notices[1].delay < 0.1);
});

test("a long lease keeps only its own slab in memory", async (t) => {
  t.after(holdfast.testStore().close);
  const notices = noticesOf(t);
  const long = await holdfast.acquire("long");
  await Promise.all(names("k", 5 * slots).map((name) => holdfast.withLock(name, () => {})));
  const between = notices.slice(1, -1); // The latest slab stays, too.
  assert.ok(between.length >= 4);
  await until(() => (collectGarbage(), between.every(({ memory }) => !memory.deref())));
  assert.ok(notices[0].memory.deref().byteLength < 8000);
  await long.release();
});

test("the worker collects only the leases that go on or have stalled", () => {
  const [slab, sent] = [new Slab(), now()];
  const ids = [randomUUID(), randomUUID(), randomUUID()];
  const [, released, stalled] = ids.map((id) => slab.add(id, grant, sent));
  released.end();
  stalled.expectProgress(1);
  stalled.left({ fine: sent.fine + 300, coarse: sent.coarse + 300 });
  const orders = collect(slab).map(({ deadline, ...order }) => ({ ...order, stalled: deadline.isStalled() }));
  const common = { ...grant, address: "address", sent: sent.fine };
  assert.deepEqual(orders, [
    { ...common, id: ids[0], stalled: false },
    { ...common, id: ids[2], stalled: true },
  ]);
});

test("a slab takes no lease that the worker would miss", () => {
  const add = (slab, granted = grant) => slab.add(randomUUID(), granted, now());
  const [full, closed, closing] = [new Slab(), new Slab(), new Slab()];
  for (let i = 0; i < slots; i++) add(full);
  collect(closed);
  const duringCollection = {
    valid: grant.valid,
    get token() {
      collect(closing);
      return grant.token;
    },
  };
  assert.deepEqual([add(full), add(closed), add(closing, duringCollection)], [undefined, undefined, undefined]);
  assert.equal(collect(full).length, slots);
});
