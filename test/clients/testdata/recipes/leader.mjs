// A candidate for the recipe's leadership. The test hears of each step, and decides when it ends.

import * as holdfast from "holdfast";

import * as page from "./page.mjs";

const { BACKEND, FORM, HOLDFAST_STORE, TTL } = process.env;
const locks = holdfast.connect(HOLDFAST_STORE);

async function report(step) {
  if (await (await fetch(`${BACKEND}/${step}`)).text() === "failed") throw new Error("failed");
}

async function takeTurn(deadline) {
  await report("turn");
  if (performance.now() < deadline) await report("write");
}

async function takeFencedTurn(lease) {
  await report("turn");
  lease.check();
  await report("write");
}

function leadWithRenewals(stop, ttlMs) {
  return locks.withLock("lock:leader", async (lease) => {
    while (!stop.aborted) await takeFencedTurn(lease);
  }, { ttlMs, signal: stop });
}

// adoptAndReport lets the test delay the reply of a detach.
async function adoptAndReport(handle) {
  const lease = await locks.adopt(handle);
  async function detach() {
    const next = await lease.detach();
    await report("detached");
    return next;
  }
  return { ...lease, detach };
}

// The page leaves these names to its reader.
Object.assign(globalThis, { locks: { ...locks, adopt: adoptAndReport }, takeTurn, takeFencedTurn });
const forms = { plain: page.lead, fenced: page.leadFenced, renewed: leadWithRenewals };

const stop = new AbortController();

function describe(error) {
  console.log(error);
  if (error === stop.signal.reason) return "stopped";
  if (error.code === "invalid") return "invalid";
  return error instanceof holdfast.HoldfastError ? error.name : error.message;
}

process.on("SIGTERM", () => stop.abort());
setInterval(() => {}, 60_000); // An exit would hide a lease that is still renewed.
await report(`ready?${process.pid}`);
await report(`end?${await forms[FORM](stop.signal, TTL * 1000).then(() => "stopped", describe)}`);
