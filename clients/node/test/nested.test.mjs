// These tests need the command on the PATH. test/clients runs them.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { afterEach, beforeEach, test } from "node:test";

import * as holdfast from "../dist/index.js";

const { withLock, withSemaphore } = holdfast;
const nothing = () => {};

let store;
beforeEach(() => (store = holdfast.testStore({ maxWaitMs: 30_000 })));
afterEach(() => store.close());

test("the tasks of a holder get the free permits", async () => {
  const crawl = (depth) =>
    withSemaphore("crawl", 10, async () => {
      const children = await Promise.all(Array.from({ length: depth ? 3 : 0 }, () => crawl(depth - 1)));
      return children.reduce((sum, pages) => sum + pages, 1);
    });
  assert.equal(await crawl(1), 4);
});

test("a call is refused once the enclosing functions leave too few permits", async () => {
  const message = /3 of the 5 permits of "k", and would wait for itself to get 3 more/;
  const underThree = async () => {
    await withSemaphore("k", 5, nothing, { permits: 2 });
    await assert.rejects(withSemaphore("k", 5, nothing, { permits: 3 }), { name: "HoldfastError", code: "deadlock", message });
    await assert.rejects(withSemaphore("k", 5, nothing, { permits: 3, waitMs: 0 }), { name: "HeldError", code: "deadlock" });
  };
  await withSemaphore("k", 5, () => withSemaphore("k", 5, underThree), { permits: 2 });
});

test("the permits of another name do not count", () =>
  withSemaphore("other", 2, () => withSemaphore("k", 2, () => withSemaphore("k", 2, nothing)), { permits: 2 }));

test("a nested call with another limit is told so", () =>
  withSemaphore("k", 5, () => assert.rejects(withSemaphore("k", 2, nothing), { code: "kind" }), { permits: 3 }));

test("a nested call of another kind is refused", async () => {
  await withLock("k", () => assert.rejects(withSemaphore("k", 5, nothing), { code: "deadlock" }));
  await withSemaphore("k", 5, () => assert.rejects(withLock("k", nothing), { code: "deadlock" }));
});

test("a refused call is told of an inner function, and how to start outside the lock", async () => {
  const outside = AsyncLocalStorage.snapshot();
  const token = (lease) => lease.token;
  let task;
  const first = await withLock("k", async (lease) => {
    await assert.rejects(withLock("k", token), /pass the lease to an inner function.*AsyncLocalStorage\.snapshot\(\)/);
    task = outside(() => withLock("k", token));
    return lease.token;
  });
  assert.ok((await task) > first);
  await withSemaphore("s", 1, () => assert.rejects(withSemaphore("s", 1, nothing), /raise the limit.*AsyncLocalStorage\.snapshot\(\)/));
});

test("a reader is not told to write under its lease", () =>
  holdfast.withReadLock("k", () => assert.rejects(withLock("k", nothing), ({ message }) => !message.includes("inner function"))));
