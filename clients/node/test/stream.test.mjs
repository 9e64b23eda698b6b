// Calls on the agent's stream, and what becomes of them when it fails. test/clients runs these tests.

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, Socket } from "node:net";
import { createInterface } from "node:readline";
import { test } from "node:test";

import * as holdfast from "../dist/index.js";
import { relay } from "./relay.mjs";
import { until } from "./support.mjs";

const token = (lease) => lease.token;
const many = (n, call) => Promise.all(Array.from({ length: n }, (_, i) => call(i)));

// tunnel puts a server between the client and its agent until the test ends, and waits for a stream.
// Its result has the lines since then. Its answer gets each reply and the socket, and returns what to send.
async function tunnel(t) {
  const agent = process.env.HOLDFAST_AGENT;
  const seen = { lines: [], open: 0, answer: JSON.stringify };
  const server = createServer((near) => {
    const far = connect(new URL(agent).port, "127.0.0.1");
    for (const [from, to] of [[near, far], [far, near]]) from.unref().on("error", () => {}).on("close", () => to.destroy());
    near.pipe(far);
    far.once("data", (head) => {
      near.write(head);
      if (!head.includes("101 Switching")) return far.pipe(near);
      seen.open++;
      seen.socket = near;
      near.on("close", () => seen.open--);
      createInterface(near).on("error", () => {}).on("line", (line) => seen.lines.push(JSON.parse(line)));
      createInterface(far).on("error", () => {}).on("line", async (line) => near.write(`${await seen.answer(JSON.parse(line), near)}\n`));
    });
  });
  await once(server.unref().listen(0, "127.0.0.1"), "listening");
  process.env.HOLDFAST_AGENT = `http://127.0.0.1:${server.address().port}`;
  t.after(() => (process.env.HOLDFAST_AGENT = agent));
  await until(async () => (await holdfast.withLock("first", token), seen.lines.length > 1));
  seen.lines.length = 0;
  return seen;
}

test("each call of 64 tasks is a line", async (t) => {
  const { lines } = await tunnel(t);
  await many(64, (i) => holdfast.withLock(`line${i}`, token));
  assert.equal(new Set(lines.map(({ op, id }) => op + id)).size, 128);
});

test("an event loop asks for few grants before it reads a reply", async (t) => {
  const { socket } = await tunnel(t);
  const calls = [
    [64, (name) => holdfast.withLock(name, token)],
    [8, (name) => holdfast.withElection(name, "", token)],
    [8, (name) => holdfast.withTick(name, "@yearly", token)],
  ];
  for (const [round, [want, call]] of calls.entries()) {
    const [[firstWrite]] = await Promise.all([once(socket, "data"), many(100, (i) => call(`asked${round}:${i}`))]);
    assert.equal(String(firstWrite).match(/"acquire"/g).length, want);
  }
});

test("no other reply counts as a grant", async (t) => {
  const grant = { status: 200, body: { token: "7", valid: 30 } };
  const answers = {
    "another lease": (reply) => JSON.stringify({ ...reply, ...grant, id: "another" }),
    "another line": (reply) => JSON.stringify({ ...reply, ...grant, n: 0 }),
    "no JSON": () => "HTTP/1.1 400 Bad Request",
    "no object": () => "null",
    closed: (_, socket) => socket.destroy(),
    silent: () => new Promise(() => {}),
  };
  const holder = await holdfast.acquire("taken");
  for (const [name, answer] of Object.entries(answers)) {
    await t.test(name, async (t) => {
      const seen = Object.assign(await tunnel(t), { answer });
      await assert.rejects(holdfast.withLock("taken", token, { waitMs: 0 }), holdfast.HeldError);
      await until(() => seen.open === 0);
    });
  }
  await holder.release();
});

test("a grant that is lost with its stream is collected again, and no lease ends", async (t) => {
  const seen = await tunnel(t);
  let lost;
  await holdfast.withLock("outer", async () => {
    seen.answer = ({ body }, socket) => ((lost = body?.token), socket.destroy());
    const again = await holdfast.withLock("lost", token, { waitMs: 0 });
    assert.equal(String(again), lost ?? String(again)); // On a slow machine, the lost reply is a 202.
  });
  assert.equal(new Set(seen.lines.map(({ op, id }) => op + id)).size, 2);
});

test("of a few tasks whose grants arrive together, one releases before the next can block", async (t) => {
  const seen = await tunnel(t);
  const [grants, events, write] = [[], [], Socket.prototype.write];
  const grant = { status: 200, body: { token: "7", valid: 30 } };
  seen.answer = (reply) => {
    if (grants.length === 2) return JSON.stringify(reply);
    return grants.push(JSON.stringify({ ...reply, ...grant })) === 2 ? grants.join("\n") : new Promise(() => {});
  };
  t.mock.method(Socket.prototype, "write", function (data, ...rest) {
    if (typeof data === "string" && data.includes('"release"')) events.push("release");
    return write.call(this, data, ...rest);
  });
  await many(2, (i) => holdfast.withLock(`together${i}`, () => events.push("work")));
  assert.deepEqual(events.slice(0, 3), ["work", "release", "work"]);
});

test("a long line fails alone", async (t) => {
  const seen = await tunnel(t);
  const results = await Promise.allSettled(["€".repeat(11_000), "short"].map((name) => holdfast.withLock(name, token)));
  assert.deepEqual([...results.map(({ status }) => status), seen.open], ["rejected", "fulfilled", 1]);
});

test("a proxy that refuses the stream is not asked again at once", async (t) => {
  let upgrades = 0;
  await relay(t, ({ path, forward }) => ((upgrades += path === "/v1/stream"), forward()));
  for (let i = 0; i < 10; i++) await holdfast.withLock("proxied", token);
  assert.equal(upgrades, 1);
});

test("a copy of a lease has its signal, whenever that is first read", async () => {
  const copies = await holdfast.withLock("copied", (lease) => [{ ...lease }, Object.create(lease), new Proxy(lease, {})]);
  const explicit = await holdfast.acquire("copied");
  copies.push({ ...explicit });
  await explicit.release();
  copies.push(explicit, await holdfast.withLock("copied", (lease) => lease));
  for (const { signal, check } of copies) assert.throws(check, (error) => error === signal.reason && error.code === "released");
  assert.equal(Object.assign(explicit, { signal: "a test's own" }).signal, "a test's own");
});
