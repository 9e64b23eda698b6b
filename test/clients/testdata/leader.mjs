// A candidate with a progress timeout. It reports each step, and the test's reply says what to do.

import { once } from "node:events";

import * as holdfast from "../../../clients/node/dist/index.js";

const { BACKEND, PROGRESS_TIMEOUT, TTL } = process.env;
const options = { ttlMs: TTL * 1000, progressTimeoutMs: PROGRESS_TIMEOUT * 1000 };

const report = async (step) => (await fetch(`${BACKEND}/${step}`, { headers: { connection: "close" } })).text();

async function takeTurn(lease) {
  const order = await report("turn");
  if (order === "idle") {
    await once(lease.signal, "abort");
  } else if (order === "block") {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * options.ttlMs);
  } else if (order === "spin") {
    for (const end = performance.now() + 2 * options.ttlMs; performance.now() < end; ) lease.progress();
  }
  lease.progress();
  await report("write");
}

async function lead(lease) {
  for (;;) await takeTurn(lease);
}

await report("ready");
for (;;) {
  const { code } = await holdfast.withElection("leader", "node", lead, options).catch((error) => error);
  await report(`end?${code}`);
}
