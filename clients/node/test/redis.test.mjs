// These tests need the command on the PATH, and an empty Redis server in REDIS_URL. test/clients runs
// them. The soak tries the other libraries and a cluster.

import assert from "node:assert/strict";
import { after, test } from "node:test";

import Redis from "ioredis";

import * as holdfast from "../dist/index.js";

const { fenceRedis } = holdfast;
const store = holdfast.testStore();
const redis = new Redis(process.env.REDIS_URL);
const textual = redis.duplicate({ stringNumbers: true });
after(() => Promise.all([redis.quit(), textual.quit(), store.close()]));

test("each form of a lease records its token", async () => {
  const explicit = await holdfast.acquire("explicit");
  assert.equal(await fenceRedis(explicit, redis, "SET", "forms", 1n), "OK");
  await explicit.release();
  const read = async (lease) => (assert.equal(await fenceRedis(lease, redis, "GET", "forms"), "1"), String(lease.token));
  const want = {
    "w:explicit": String(explicit.token),
    "w:copy": await holdfast.withLock("copy", (lease) => read({ ...lease })),
    "r:one": await holdfast.withReadLock("one", read),
    "r:list": await holdfast.withReadLock(["list"], read),
  };
  assert.deepEqual(await redis.hgetall("{forms}:hf:fence"), want);
});

test("only a key with a hash tag gets no braces", () =>
  holdfast.withLock("k", async (lease) => {
    for (const [key, stem] of [["é{b}c", "é{b}c"], ["}\n{{\n}", "}\n{{\n}"], ["a{}{b}", "{a{}{b}}"], ["a}{", "{a}{}"]]) {
      await fenceRedis(lease, redis, "GET", key);
      assert.equal(await redis.hget(`${stem}:hf:fence`, "w:k"), String(lease.token));
    }
  }));

test("a refused call writes nothing", async () => {
  const set = (lease) => fenceRedis(lease, redis, "SET", "refused", 1);
  await assert.rejects(holdfast.withSemaphore("s", 2, set), { code: "invalid", message: /semaphore/ });
  await assert.rejects(holdfast.withLock(["a", "b"], set), { code: "invalid", message: /several names/ });
  await assert.rejects(set(await holdfast.withLock("k", (lease) => lease)), { name: "LostError" });
  await assert.rejects(set(redis), { name: "TypeError", message: /must be a lease/ });
  await holdfast.withLock("k", async (lease) => {
    for (const value of [undefined, null, { EX: 1 }, [1], true]) {
      await assert.rejects(fenceRedis(lease, redis, "SET", "refused", value), { name: "TypeError", message: /has the type/ });
    }
    await assert.rejects(fenceRedis(lease, undefined, "GET", "refused"), { name: "TypeError", message: /ioredis or node-redis/ });
    await assert.rejects(lease.fence(redis), { name: "TypeError", message: /call fenceRedis/ });
  });
  assert.deepEqual(await redis.keys("*refused*"), []);
});

test("a command uses no key but the fenced one", () =>
  holdfast.withLock("k", async (lease) => {
    await redis.mset("draft", "old", "page", "new");
    for (const line of ["RENAME draft page", "renameBuffer draft page", "DEL draft page", "MOVE draft 1", "FLUSHDB ASYNC"]) {
      await assert.rejects(fenceRedis(lease, redis, ...line.split(" ")), { code: "invalid", message: /fence a command|its only key/ });
    }
    assert.deepEqual(await redis.mget("draft", "page"), ["old", "new"]);
    assert.equal(await fenceRedis(lease, redis, "DEL", "draft"), 1);
  }));

test("a rounded integer is not returned", () =>
  holdfast.withLock("k", async (lease) => {
    assert.equal(await fenceRedis(lease, redis, "INCRBY", "large", 2n ** 52n), 2 ** 52);
    await assert.rejects(fenceRedis(lease, redis, "INCRBY", "large", 2n ** 52n + 1n), { code: "inexact", message: /has run/ });
    assert.equal(await fenceRedis(lease, redis, "GET", "large"), String(2n ** 53n + 1n));
    await assert.rejects(fenceRedis(lease, redis, "BITFIELD", "large", "GET", "i64", 0), { code: "inexact" });
    await assert.rejects(fenceRedis(lease, textual, "incrby", "large", 2), { code: "inexact" });
    assert.equal(await fenceRedis(lease, textual, "GET", "large"), String(2n ** 53n + 3n));
  }));

test("the reply is returned although the lease has ended meanwhile", async () => {
  const lease = await holdfast.acquire("late");
  const [reply] = await Promise.all([fenceRedis(lease, redis, "INCR", "late"), store.lose("late")]);
  assert.equal(reply, 1);
});
