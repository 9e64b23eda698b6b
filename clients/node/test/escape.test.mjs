// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { createServer } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { test } from "node:test";

import { testStore } from "../dist/index.js";

function newStore(t) {
  const store = testStore();
  t.after(() => store.close());
  return store;
}

async function* answer() {
  yield Buffer.from("hello");
}

const streams = {
  Readable: () => Readable.from(answer()),
  ReadableStream: () => ReadableStream.from(answer()),
  Response: () => new Response(ReadableStream.from(answer())),
};

for (const [name, make] of Object.entries(streams)) {
  test(`each unread ${name} is an error, and frees the lock`, async (t) => {
    const store = newStore(t);
    for (const name of ["k", "k", ["k", "l"]]) {
      await assert.rejects(store.withLock(name, make, { waitMs: 0 }), { name: "TypeError", message: /returned a stream.*make the stream outside/ });
    }
  });
}

test("a stream may adopt the lock that its function has detached", async (t) => {
  const store = newStore(t);
  async function* adopter(handle) {
    yield await store.withAdopted(handle, (lease) => lease.name);
  }
  assert.equal(await text(await store.withLock("k", async (lease) => Readable.from(adopter(await lease.detach())))), "k");
});

test("files and finished responses pass", async (t) => {
  const store = newStore(t);
  const server = createServer((_, res) => store.withLock("server", () => res).then(() => res.end("hello")));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const get = () => fetch(`http://127.0.0.1:${server.address().port}`);
  for (const make of [
    () => createReadStream(new URL(import.meta.url)),
    get,
    async () => (await get()).body,
    () => Response.json("hello"),
    () => {
      const complete = new Readable();
      complete.push("hello");
      complete.push(null);
      return complete;
    },
    () => new Response(new Blob(["hello"])),
  ]) {
    const result = await store.withLock("k", make);
    assert.match(await text(result.body ?? result), /hello/);
  }
  const consumed = (stream) => text(stream).then(() => stream);
  for (const make of [
    () => consumed(streams.Readable()),
    () => consumed(streams.ReadableStream()),
    () => new Response(null),
    () => Object.create(null),
    () => Object.create(Response.prototype),
  ]) {
    await store.withLock("k", make);
  }
});

test("a response that builds its body on demand is left alone", async (t) => {
  let builds = 0;
  class LazyResponse extends Response {
    get body() {
      builds++;
      return super.body;
    }
  }
  await newStore(t).withLock("k", () => new LazyResponse("hello"));
  assert.equal(builds, 0);
});
