// A service around the recipes, which the test copies from their page. Their work happens in its backend.

import { createServer } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "holdfast";

import * as brief from "./brief_page.mjs";
import * as page from "./page.mjs";

const endlessChat = 0;
const innerPeriod = "lock:inner-period";
const { BACKEND, EMAIL, HOLDFAST_STORE, PERIOD, PORT } = process.env;
const locks = holdfast.connect(HOLDFAST_STORE);

async function backend(request) {
  const body = await (await fetch(BACKEND + request)).text();
  if (body === "failed") throw new Error(body);
  return Number(body);
}

async function work() {
  await backend("/work");
  const name = await (await fetch(`${BACKEND}/inner`)).text();
  if (name === innerPeriod) await locks.withOnce(name, 3_600_000, () => {}, { waitMs: 0 });
  else if (name) await locks.withLock(name, () => {}, { waitMs: 0 });
}

async function* answer(id) {
  try {
    const turns = await backend("/read");
    yield "hello";
    while (id === endlessChat) {
      yield ".".repeat(65536);
      await sleep(1);
    }
    await backend(`/write/${turns + 1}`);
  } finally {
    await backend(`/closed/${id}`);
  }
}

// The page leaves these names to its reader.
Object.assign(globalThis, {
  holdfast,
  locks,
  answer,
  readCredit: () => backend("/read"),
  writeCredit: (_, credit) => backend(`/write/${credit}`),
  placeOrder: work,
  importOrders: work,
  pollFeed: work,
  applyPendingMigrations: () => backend("/build-if-missing"),
  renderIfMissing: () => backend("/build-if-missing"),
});

const unsent = []; // keeps the garbage collector from freeing a lock
const recipes = {
  "/credit": () => page.addCredit(EMAIL, 1),
  "/submit": () => page.submit(7),
  "/import": () => page.importUnlessRunning(),
  "/poll": () => page.pollIfDue(PERIOD * 1000),
  "/ensure": () => page.ensure(locks, "lock:entry", async () => await backend("/read") || null, () => backend("/build")),
  "/migrate": () => page.migrate(HOLDFAST_STORE),
  "/preview": () => page.preview(7),
  "/unsent": () => void unsent.push(page.chatResponse(endlessChat)),
};

async function call(path) {
  try {
    return String(await recipes[path]() || "done");
  } catch (error) {
    return error instanceof holdfast.UnavailableError ? error.name : error.message;
  }
}

await backend("/ready"); // The first fetch is slow, so it must not happen under a lock.
createServer(async ({ url }, res) => {
  if (!url.includes("/chats/")) return res.end(await call(url));
  const id = Number(url.split("/").at(-1));
  const { chat, chatResponse } = url.includes("/brief/") ? brief : page;
  if (!url.startsWith("/response/")) return chat(id, res);
  await pipeline(Readable.fromWeb(chatResponse(id).body), res).catch((error) => console.log(error.message));
}).listen(PORT, "127.0.0.1");
