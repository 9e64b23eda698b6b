// Checks the fence with one library. Go has left a great token on the keys in TAKEN_KEYS.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, test } from "node:test";

import * as holdfast from "holdfast";

import { address, close, connect, isIORedis, library, name, topology } from "./libraries.mjs";

const { fenceRedis } = holdfast;
const lock = "lock é";
const lease = await holdfast.writeLock(lock).acquire();
const clients = [];
const keep = (client) => (clients.push(client), client);
const client = keep(await connect());
after(() => Promise.all([lease.release(), ...clients.map(close)]));

const stale = { name: "StaleError" };
const setToken = (key, field, token) => client.HSET?.(`{${key}}:hf:fence`, field, String(token)) ?? client.hset(`{${key}}:hf:fence`, field, token);

// clientsWith returns each kind of client that the library has for these servers.
async function clientsWith(options) {
  const found = [keep(await connect(options))];
  if (isIORedis && topology === "cluster" && name !== "ioredis4") found.push(keep(await connect({ redisOptions: options })));
  if (found[0].withTypeMapping) found.push(found[0].withTypeMapping({}));
  if (topology !== "server") return found;
  const all = { socket: address, ...options };
  const others = [library.createClientPool?.(all), ...["createMultiDbClient", "createMultiDbClientPool"].map((f) => library[f]?.({ databases: [{ options: all }] }).client)];
  for (const other of others.filter(Boolean)) {
    await keep(other).connect();
    found.push(other);
  }
  return found;
}

test("the line of the guide", async () => {
  const line = new Function("holdfast", "lease", "client", "key", `return (async () => ${process.env.LINE})()`);
  for (const each of await clientsWith({})) assert.equal(await line(holdfast, lease, each, randomUUID()), 1);
});

test("the token is compared exactly", async () => {
  const key = randomUUID();
  assert.ok(lease.token > 2n ** 53n);
  await fenceRedis(lease, client, "SET", key, "mine");
  await setToken(key, `w:${lock}`, lease.token + 1n);
  await assert.rejects(fenceRedis(lease, client, "SET", key, "stale"), { ...stale, message: RegExp(`${lease.token} for .* seen ${lease.token + 1n}; acquire`) });
  assert.equal(await client.get(key), "mine");
});

test("a command uses no key but the fenced one", async () => {
  const [draft, page] = ["draft", "page"].map((end) => `{${name}}${randomUUID()}${end}`);
  await fenceRedis(lease, client, "SET", draft, "old");
  await fenceRedis(lease, client, "SET", page, "new");
  for (const command of [["RENAME", draft, page], ["DEL", draft, page], ["MOVE", draft, 1], ["BITOP", "NOT", page, draft]]) {
    await assert.rejects(fenceRedis(lease, client, ...command), { code: "invalid", message: RegExp(`^${command[0]} would use a key`) });
  }
  assert.equal(await client.get(page), "new");
  assert.equal(await fenceRedis(lease, client, "DEL", draft), 1);
});

test("a later reader stops only writers", async () => {
  const key = randomUUID();
  for (const field of [`r:${lock}`, "r:other"]) await setToken(key, field, 2n ** 63n - 1n);
  await assert.rejects(fenceRedis(lease, client, "SET", key, 1), stale);
  assert.equal(await holdfast.withReadLock("other", (reader) => fenceRedis(reader, client, "GET", key)), null);
});

test("the tokens of Go are seen", async () => {
  for (const hex of JSON.parse(process.env.TAKEN_KEYS)) await assert.rejects(fenceRedis(lease, client, "DEL", Buffer.from(hex, "hex")), stale);
  await assert.rejects(fenceRedis(lease, client, "DEL", "clé"), stale);
});

test("a prefix is part of the key, or the client is refused", async () => {
  const hasPrefixes = !["redis4", "redis5"].includes(name);
  for (const each of await clientsWith({ keyPrefix: "app:" })) {
    const key = randomUUID();
    if (!hasPrefixes) {
      await assert.rejects(fenceRedis(lease, each, "DEL", "app:{tag}k"), stale);
      continue;
    }
    await assert.rejects(fenceRedis(lease, each, "DEL", "{tag}k"), stale);
    await assert.rejects(fenceRedis(lease, each, "SET", key, 1), { code: "invalid", message: /keyPrefix "app:".*without a prefix/ });
    await fenceRedis(lease, each, "SET", `{${key}}`, 1);
    assert.deepEqual([await client.get(`app:${key}`), await client.get(`app:{${key}}`)], [null, "1"]);
  }
  for (const each of await clientsWith({ keyPrefix: "app:{tag}" })) {
    await assert.rejects(fenceRedis(lease, each, "DEL", hasPrefixes ? "k" : "clé"), stale);
  }
});

test("arguments and replies", async () => {
  const key = randomUUID();
  const bytes = Buffer.from([255, 0]);
  assert.equal(await fenceRedis(lease, client, "HSET", key, "big", 2n ** 63n, "é", 1.5, "bytes", new Uint8Array([1, 255, 0]).subarray(1)), 3);
  if (name !== "redis4") {
    const binary = isIORedis ? [client, "hgetBuffer"] : [client.withTypeMapping({ [library.RESP_TYPES.BLOB_STRING]: Buffer }), "HGET"];
    assert.deepEqual(await fenceRedis(lease, ...binary, key, "bytes"), bytes);
  }
  await fenceRedis(lease, client, "HDEL", key, "bytes");
  for (const version of [2, 3]) {
    for (const each of await clientsWith(isIORedis ? { protocol: version } : { RESP: version })) {
      assert.deepEqual(await fenceRedis(lease, each, "HGETALL", key), ["big", String(2n ** 63n), "é", "1.5"]);
      assert.equal(await fenceRedis(lease, each, "HGET", key, "none"), null);
    }
  }
  await assert.rejects(fenceRedis(lease, client, "GET", key), /WRONGTYPE/);
});

test("concurrent commands reach the primaries in order", async () => {
  const options = isIORedis ? { enableAutoPipelining: true, scaleReads: "slave" } : { useReplicas: true, replicaPoolSize: 1 };
  const each = keep(await connect(options));
  const keys = Array.from({ length: 30 }, () => randomUUID());
  const replies = keys.map((key) => Promise.all([fenceRedis(lease, each, "SET", key, key), fenceRedis(lease, each, "GET", key)]));
  assert.deepEqual(await Promise.all(replies), keys.map((key) => ["OK", key]));
  await assert.rejects(fenceRedis(lease, each, "DEL", "clé"), stale);
});

test("a batch is refused, and a client with callbacks is not misused", async () => {
  const key = randomUUID();
  for (const batch of [client.multi(), client.pipeline?.()].filter(Boolean)) {
    await assert.rejects(fenceRedis(lease, batch, "SET", key, 1), { name: "TypeError", message: /pipeline or a MULTI/ });
  }
  await assert.rejects(lease.fence(client), { name: "TypeError", message: /fenceRedis/ });
  if (client.legacy) await assert.rejects(fenceRedis(lease, client.legacy(), "SET", key, 1), { name: "TypeError", message: /returns promises/ });
  assert.equal(await fenceRedis(lease, keep(await connect({ legacyMode: topology === "server" })), "INCR", key), 1);
});
