// A client's label, and the TTL of its URL. These tests need the command on the PATH, and an empty working directory.

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";

import * as holdfast from "../dist/index.js";

const url = `sqlite:${resolve("locks")}`;
const remaining = (lease) => lease.remaining();
process.env.HOLDFAST_LABEL = "default";

function connect(t, url, options) {
  const locks = holdfast.connect(url, options);
  t.after(() => locks.close());
  return locks;
}

test("each client has its own label, which a wait that times out names", async (t) => {
  const [first, second] = [connect(t, url, { label: "billing" }), connect(t, url)];
  const leases = [await first.acquire("a"), await second.acquire("b")];
  const holders = [...(await first.holders("a")), ...(await first.holders("b"))];
  assert.deepEqual(holders.map(({ label }) => label), ["billing", "default"]);
  await assert.rejects(second.acquire("a", { waitMs: 1000 }), { holder: holders[0], message: new RegExp(`pid ${process.pid} on .*billing`) });
  await Promise.all(leases.map((lease) => lease.release()));
});

test("the clients of a store in memory exclude each other whatever their labels are", async (t) => {
  const lease = await connect(t, "memory:", { label: "a" }).acquire("k");
  await assert.rejects(connect(t, "memory:", { label: "b" }).acquire("k", { waitMs: 0 }), holdfast.HeldError);
  await lease.release();
});

test("a label that cannot be shown is refused", async (t) => {
  assert.throws(() => holdfast.connect(url, { label: 1 }), { code: "invalid" });
  await assert.rejects(connect(t, url, { label: "two\nlines" }).acquire("k"), { code: "invalid", message: /control character/ });
});

test("the TTL of the URL is the default", async (t) => {
  const locks = connect(t, `${url}?ttl=2h`);
  assert.ok((await locks.withLock("c", remaining)) > 3600);
  assert.ok((await locks.withElection("d", "", remaining)) > 3600);
  assert.ok((await locks.withOnce("e", 60_000, remaining)) > 3600);
  assert.ok((await locks.withLock("c", remaining, { ttlMs: 30_000 })) < 30);
});

test("the TTL of the URL does not shorten a detached lock", async (t) => {
  const locks = connect(t, `${url}?ttl=10s`);
  const lease = await locks.acquire("f");
  assert.ok(lease.remaining() < 10);
  assert.ok((await locks.withAdopted(await lease.detach(), remaining)) > 10);
});
