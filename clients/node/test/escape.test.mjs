// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { test } from "node:test";

import { warningsOf } from "./support.mjs";

const require = createRequire(import.meta.url);

// A copy of the module warns only once.
function newStore(t) {
  delete require.cache[require.resolve("../dist/index.js")];
  const store = require("../dist/index.js").testStore();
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
  test(`an unread ${name} gets one warning, and stays whole`, async (t) => {
    const [store, warnings] = [newStore(t), warningsOf(t)];
    for (const want of [/under "k" returned a stream that will run without the lock/, /^$/]) {
      const result = await store.withLock("k", make);
      assert.match(warnings(), want);
      assert.equal(await text(result.body ?? result), "hello");
    }
  });
}

test("files and finished responses get no warning", async (t) => {
  const [store, warnings] = [newStore(t), warningsOf(t)];
  const server = createServer((_, res) => store.withLock("server", () => res).then(() => res.end("hello")));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const get = () => fetch(`http://127.0.0.1:${server.address().port}`);
  for (const make of [
    () => createReadStream(new URL(import.meta.url)),
    get,
    async () => (await get()).body,
    () => Response.json("hello"),
    () => new Response(new Blob(["hello"])),
  ]) {
    const result = await store.withLock("k", make);
    assert.equal(warnings(), "", String(make));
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
    assert.equal(warnings(), "", String(make));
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
