// Raises a counter; see redisCounter in fence_redis_soak_test.go.

import { writeSync } from "node:fs";

import { fenceRedis, LostError, StaleError, withLock } from "holdfast";

import { close, connect } from "./libraries.mjs";

const [key, count, ...pauses] = process.argv.slice(2);

function pause(place) {
  if (pauses[0] !== place) return;
  writeSync(1, "paused\n");
  pauses.shift();
  process.kill(process.pid, "SIGSTOP");
}

const client = await connect();
const send = client.eval.bind(client);
client.eval = (...request) => {
  if ((request[1].arguments ?? request).includes("SET")) pause("sending");
  return send(...request);
};

let added = 0;

async function add(lease) {
  const value = Number(await fenceRedis(lease, client, "GET", key));
  pause("working");
  try {
    await fenceRedis(lease, client, "SET", key, value + 1);
    added++;
  } catch (error) {
    if (!(error instanceof LostError)) throw error;
    writeSync(1, error instanceof StaleError ? "stale\n" : "lost\n");
  }
}

while (added < Number(count)) {
  await withLock(key, add, { ttlMs: pauses.length > 0 ? 2000 : 30_000 }).catch((error) => {
    if (!(error instanceof LostError)) throw error;
  });
}
await close(client);
