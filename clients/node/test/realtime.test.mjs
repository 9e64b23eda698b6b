// These tests take real time, and need a current agent. The soak of test/clients runs them.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "../dist/index.js";
import { has, relay } from "./relay.mjs";

const work = (seconds) => (lease) => sleep(seconds * 1000, undefined, { signal: lease.signal });
const never = new Promise(() => {});

test("leases outlast replies that take 5 s", async (t) => {
  await relay(t, async ({ forward }) => sleep(5000, await forward()));
  await Promise.all([0, 3, 7].map((delay) => sleep(delay * 1000).then(() => holdfast.withLock(`slow${delay}`, work(35)))));
});

test("a lease outlasts connections that never reply", async (t) => {
  let renewals = 0;
  await relay(t, (request) => (has(request, "renew") && ++renewals <= 6 ? never : request.forward()));
  await holdfast.withLock("silent", work(20), { ttlMs: 15_000 });
});

test("a reply after the deadline revives nothing", async (t) => {
  let deliver;
  const ended = new Promise((resolve) => (deliver = resolve));
  await relay(t, async (request) => {
    const reply = await request.forward();
    if (has(request, "renew")) (await ended, (reply.body.replies[0].body.valid = 600));
    return reply;
  });
  let seen;
  const outlive = async (lease) => {
    await once(lease.signal, "abort");
    deliver();
    await sleep(500);
    seen = [lease.signal.reason.code, lease.remaining()];
  };
  await assert.rejects(holdfast.withLock("late", outlive, { ttlMs: 3000 }), holdfast.LostError);
  assert.deepEqual(seen, ["expired", 0]);
});

test("a server that is no agent is named as the cause", async (t) => {
  const server = createServer((socket) => socket.unref().on("error", () => {}).write("-ERR unknown command\r\n"));
  await once(server.unref().listen(0, "127.0.0.1"), "listening");
  const agent = process.env.HOLDFAST_AGENT;
  t.after(() => (process.env.HOLDFAST_AGENT = agent));
  process.env.HOLDFAST_AGENT = `127.0.0.1:${server.address().port}`;
  await assert.rejects(holdfast.withLock("k", assert.fail), { code: "no_agent", message: /not HTTP/ });
});

test("only the outcome of a run is awaited for more than 4 s", async (t) => {
  t.mock.method(process, "emitWarning", () => {});
  const end = Date.now() + 8000;
  await relay(t, async (request) => {
    if (Date.now() > end || !(has(request, "release") || request.path === "/v1/poll")) return request.forward();
    return sleep(100, { status: 200, body: { replies: request.body.requests?.map(() => ({ status: 202 })) } });
  });
  const calls = [holdfast.withLock("brief", () => {}), holdfast.withTick("awaited", "0 0 1 1 *", () => {})];
  assert.deepEqual(await Promise.all(calls.map((call) => call.then(() => Date.now() > end))), [false, true]);
});
