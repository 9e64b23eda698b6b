// These tests need a current agent. test/clients runs them.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { getEventListeners, once } from "node:events";
import http from "node:http";
import { createServer } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "../dist/index.js";
import { has, relay } from "./relay.mjs";

const token = (lease) => lease.token;
const elsewhere = AsyncResource.bind((f, ...args) => f(...args));
const range = (n) => [...Array(n).keys()];

test("a free lock takes two exchanges, after one greeting", async (t) => {
  const paths = [];
  await relay(t, ({ path, body }) => {
    if (!has({ body }, "renew")) paths.push(path);
    const reply = has({ body }, "release") ? { status: 204 } : { status: 200, body: { token: "7", valid: 30 } };
    return { status: 200, body: { version: "v", features: [], replies: [reply] } };
  });
  for (const name of ["a", "b"]) assert.equal(await holdfast.withLock(name, token), 7n);
  assert.deepEqual(paths, ["/v1/hello", ...Array(4).fill("/v1/batch")]);
});

test("many waits share a few connections, and delay no other name", async (t) => {
  const connections = await relay(t);
  let waits;
  await holdfast.withLock("crowded", async () => {
    waits = range(40).map(() => elsewhere(holdfast.withLock, "crowded", token));
    await holdfast.withLock("beside", token);
  });
  assert.equal(new Set(await Promise.all(waits)).size, 40);
  assert.ok(connections.peak < 20, `${connections.peak} connections`);
});

test("one signal serves any number of calls, without a warning or a leftover listener", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  const shutdown = new AbortController();
  const { signal } = shutdown;
  const callsOf = (name) => [
    ...range(15).map(() => elsewhere(holdfast.withLock, name, token, { signal })),
    ...range(15).map((i) => elsewhere(holdfast.withLock, [name, `${name}${i}`], () => {}, { signal })),
    ...range(15).map(() => holdfast.holders(name, { signal })),
  ];
  await Promise.all(callsOf("signaled"));
  assert.equal(getEventListeners(signal, "abort").length, 0);
  await holdfast.withLock("signaled", async () => {
    const calls = callsOf("signaled");
    await Promise.all(calls.splice(30));
    shutdown.abort(new RangeError());
    await Promise.all(calls.map((call) => assert.rejects(call, RangeError)));
  });
  assert.deepEqual(warn.mock.calls.map((call) => String(call.arguments[0])), []);
});

test("a bad call fails alone in its batch", async () => {
  const names = ["\ud800", "x".repeat(5 << 20), "", ...range(20).map(String)];
  const results = await Promise.allSettled(names.map((name) => holdfast.withLock(name, token)));
  assert.deepEqual(results.slice(1).map(({ status }) => status), ["rejected", "rejected", ...Array(20).fill("fulfilled")]);
});

test("calls survive lost and repeated messages", async (t) => {
  const seen = new Set();
  await relay(t, async ({ body, forward }) => {
    const key = JSON.stringify([body.cursor, body.requests]);
    const [first, reply] = [!seen.has(key), await forward()];
    seen.add(key);
    return first ? undefined : body.requests ? forward() : reply;
  });
  const tokens = await Promise.all(range(3).map(() => holdfast.withLock("lossy", token)));
  assert.equal(new Set(tokens).size, 3);
});

test("a call that has to wait for a connection keeps its program alive", async (t) => {
  let open;
  const opened = new Promise((resolve) => (open = resolve));
  let stuck = 0;
  await relay(t, (request) => (has(request, "acquire") && ++stuck <= 12 ? opened.then(request.forward) : request.forward()));
  const canceled = new AbortController();
  const calls = [];
  while (stuck < 12) {
    calls.push(holdfast.withLock(`stuck${calls.length}`, token, { signal: canceled.signal }).catch(() => {}));
    await sleep(5);
  }
  canceled.abort();
  await Promise.all(calls);
  setTimeout(open, 100).unref();
  await holdfast.withLock("queued", token);
});

test("a call names the leases around it, and several names share one wait", async (t) => {
  const calls = [];
  await relay(t, ({ body, forward }) => (calls.push(...(body.requests ?? []).filter(({ op }) => op === "acquire")), forward()));
  const blocker = await holdfast.acquire("second");
  const call = holdfast.withLock("outer", () => holdfast.withLock(["second", "first"], () => {}, { waitMs: 60_000 }));
  while (!calls.some(({ body }) => body.name === "second" && body.wait && !body.ahead)) await sleep(5);
  await blocker.release();
  await call;
  const [outer, first, second] = ["outer", "first", "second"].map((name) => calls.findLast(({ body }) => body.name === name));
  assert.deepEqual([outer.within, first.within, second.within], [[], [outer.id], [outer.id, first.id]]);
  assert.ok(second.body.wait < 60);
});

test("a list asks for its names together", async (t) => {
  const open = new Set();
  let most = 0;
  await relay(t, async ({ body: { requests = [] }, forward }) => {
    for (const { op, id } of requests) if (op === "acquire") most = Math.max(most, open.add(id).size);
    const reply = await forward();
    requests.forEach(({ id }, i) => reply.body.replies[i].status === 200 && open.delete(id));
    return reply;
  });
  const lease = await holdfast.acquire(range(200).map((i) => `together ${i}`));
  assert.equal(lease.tokens.size, 200);
  assert.ok(most > 1 && most <= 64, `${most} at a time`);
  await lease.release();
});

test("a list waits for a name only after the later ones are released, and reports each name once", async (t) => {
  const [names, log, events] = [new Map(), [], []];
  const waits = Promise.withResolvers();
  const blocker = await holdfast.acquire("list b");
  await relay(t, async ({ body: { requests = [] }, forward }) => {
    for (const { id, body } of requests.filter(({ op, id }) => op === "acquire" && !names.has(id))) {
      names.set(id, body.name);
      if (!body.ahead && body.name !== "list a") waits.resolve([...log, `wait for ${body.name}`]);
    }
    const reply = await forward();
    requests.forEach(({ id }, i) => reply.body.replies[i].status === 204 && log.push(`released ${names.get(id)}`));
    return reply;
  });
  t.after(holdfast.onEvent(({ type, name }) => events.push(`${type} ${name}`)));
  const call = holdfast.acquire(["list a", "list b", "list c"], { waitMs: 60_000 });
  assert.deepEqual(await waits.promise, ["released list c", "wait for list b"]);
  await blocker.release();
  const lease = await call;
  await sleep(0);
  assert.deepEqual(events.toSorted(), ["acquired list a", "acquired list b", "acquired list c", "released list b"]);
  await lease.release();
});

test("a list whose first name is held asks for no other", async (t) => {
  const [blocker, asked] = [await holdfast.acquire("tried a"), new Set()];
  await relay(t, ({ body: { requests = [] }, forward }) => {
    for (const { op, body } of requests) if (op === "acquire") asked.add(body.name);
    return forward();
  });
  await assert.rejects(holdfast.acquire(["tried c", "tried b", "tried a"], { waitMs: 0 }), holdfast.HeldError);
  assert.deepEqual([...asked], ["tried a"]);
  await blocker.release();
});

test("a list fails instead of waiting if the release of a later name is not confirmed", async (t) => {
  const blocker = await holdfast.acquire("unconfirmed b");
  const refusal = { status: 503, body: { code: "unavailable", error: "no reply from the store" } };
  await relay(t, async ({ body: { requests = [] }, forward }) => {
    const reply = await forward();
    requests.forEach(({ op }, i) => op === "release" && (reply.body.replies[i] = refusal));
    return reply;
  });
  await assert.rejects(holdfast.acquire(["unconfirmed a", "unconfirmed b", "unconfirmed c"], { waitMs: 5_000 }), holdfast.UnavailableError);
  await blocker.release();
});

test("a list that is canceled during its first attempts holds nothing", async (t) => {
  const controller = new AbortController();
  await relay(t, async ({ body, forward }) => {
    const reply = await forward();
    if (body.requests?.some((request) => request.body?.ahead)) controller.abort(new Error("stop"));
    return reply;
  });
  const names = ["canceled a", "canceled b", "canceled c"];
  await assert.rejects(holdfast.acquire(names, { signal: controller.signal }), /stop/);
  await holdfast.withLock(names, () => {}, { waitMs: 5_000 });
});

test("a list takes one name at a time from an agent without the feature ahead", async (t) => {
  const bodies = [];
  await relay(t, async ({ path, body, forward }) => {
    bodies.push(...(body.requests ?? []).map((request) => request.body));
    return path === "/v1/hello" ? { status: 200, body: { version: "v", features: [] } } : forward();
  });
  assert.equal(await holdfast.withLock(["old a", "old b", "old c"], (lease) => lease.tokens.size), 3);
  assert.ok(!bodies.some((body) => body?.ahead));
});

test("the greeting says nothing about HOLDFAST_STORE", async (t) => {
  const bodies = [];
  await relay(t, ({ body, forward }) => (bodies.push(body), forward()));
  await holdfast.withLock("k", token);
  assert.deepEqual(bodies[0], {});
});

for (const [lack, hello] of Object.entries({
  hello: { status: 404, body: { code: "not_found", error: "unknown request" } },
  features: { status: 200, body: { version: "v" } },
})) {
  test(`an agent without ${lack} is refused until it is upgraded`, async (t) => {
    let upgraded = false;
    await relay(t, ({ forward }) => (upgraded ? forward() : hello));
    const refusal = { code: "invalid", message: /too old.*upgrade/ };
    await assert.rejects(holdfast.withLock("k", assert.fail), refusal);
    await assert.rejects(holdfast.holders("k"), refusal);
    upgraded = true;
    assert.ok(await holdfast.withLock("k", token));
  });
}

test("each of the agent's warnings is shown once", async (t) => {
  const shown = t.mock.method(process, "emitWarning", () => {});
  await relay(t, async ({ forward }) => {
    const reply = await forward();
    for (const { body } of [reply, ...(reply.body.replies ?? [])]) if (body) body.warnings = [body.token ? "grant" : "other"];
    return reply;
  });
  for (const name of ["a", "b"]) await holdfast.withLock(name, token);
  assert.deepEqual(shown.mock.calls.map((call) => call.arguments[0]), ["other", "grant"]);
});

test("a lease that reaches maxHoldMs says so", async () => {
  let code;
  const work = ({ signal }) => once(signal, "abort").then(() => (code = signal.reason.code));
  await assert.rejects(holdfast.withLock("limited", work, { maxHoldMs: 4000 }), { code: "max_hold" });
  assert.equal(code, "max_hold");
});

test("fake timers neither end a lease nor stop a wait", async (t) => {
  t.mock.timers.enable();
  await holdfast.withLock("faked", (lease) => {
    t.mock.method(performance, "now", () => 1e9);
    t.mock.method(process.hrtime, "bigint", () => 10n ** 18n);
    t.mock.timers.tick(1e9);
    lease.check();
  });
  t.mock.restoreAll();
  await Promise.all(range(20).map(() => holdfast.withLock("faked", token)));
});

test("a test library that forbids HTTP requests does not affect locks", async (t) => {
  t.mock.method(http, "request", () => assert.fail("no network"));
  t.mock.method(http.Agent.prototype, "addRequest", () => assert.fail("no network"));
  assert.ok(await holdfast.withLock("mocked", token));
});

test("a reply may arrive in pieces, end with its connection, or follow interim ones", async (t) => {
  const json = Buffer.from('{"version":"v","features":[],"holders":["ä"]}');
  const chunk = (bytes) => `${bytes.length.toString(16)}\r\n${bytes.toString("latin1")}\r\n`;
  let answer;
  const server = createServer({ noDelay: true }, (socket) =>
    socket.unref().on("error", () => {}).on("data", async () => {
      const sent = answer;
      for (const piece of sent.match(/.{1,5}/gs)) await sleep(1, socket.write(piece, "latin1"));
      if (sent.includes("Connection: close")) socket.end();
    }),
  );
  await once(server.unref().listen(0, "127.0.0.1"), "listening");
  const agent = process.env.HOLDFAST_AGENT;
  t.after(() => (process.env.HOLDFAST_AGENT = agent));
  process.env.HOLDFAST_AGENT = `127.0.0.1:${server.address().port}`;
  for (answer of [
    `HTTP/1.1 200 OK\r\nContent-Length: ${json.length}\r\n\r\n${json.toString("latin1")}`,
    `HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n${chunk(json.subarray(0, -4))}${chunk(json.subarray(-4))}0\r\n\r\n`,
    `HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${json.toString("latin1")}`,
    `HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: ${json.length}\r\n\r\n${json.toString("latin1")}`,
  ]) {
    assert.deepEqual(await holdfast.holders("k"), ["ä"]);
  }
});

for (const id of ["another", undefined]) {
  test(`a grant with the ID ${id} is not taken, and its connection is dropped`, async (t) => {
    let acquisitions = 0;
    const connections = await relay(t, ({ body }) => {
      const crossed = has({ body }, "acquire") && ++acquisitions === 1;
      const grant = { id, status: 200, body: { token: "7", valid: 30 } };
      const refusal = { status: 409, body: { code: "held", error: "held" } };
      return { status: 200, body: { version: "v", features: [], replies: [crossed ? grant : refusal] } };
    });
    await assert.rejects(holdfast.withLock("k", token), holdfast.HeldError);
    assert.equal(connections.total, 2);
  });
}

test("a renewal or a loss of another lease is not taken", async (t) => {
  const crossed = [{ status: 200, body: { token: "7", valid: 600 } }, { status: 410, body: { code: "lost", error: "lost" } }];
  let renewals = 0;
  await relay(t, ({ body }) => {
    let reply = has({ body }, "release") ? { status: 204 } : { status: 200, body: { token: "7", valid: 30 } };
    if (has({ body }, "renew")) reply = { id: "another", ...crossed[renewals++ % 2] };
    return { status: 200, body: { version: "v", features: [], replies: [reply] } };
  });
  await holdfast.withLock("k", async (lease) => {
    while (renewals < 3) await sleep(10, lease.check());
    assert.ok(lease.remaining() <= 30);
  });
});
