// A holder that stops its own process before the fence, and writes although the fence has failed.

import { writeFileSync } from "node:fs";

import * as holdfast from "holdfast";

import { libraries } from "./libraries.mjs";

const library = await libraries[process.argv[2]]();
await library.transaction((_, execute) => execute("SELECT version() AS value")); // This connects.

async function work(lease) {
  writeFileSync("started", "");
  process.kill(process.pid, "SIGSTOP");
  await library.transaction(async (fence, execute) => {
    await fence(lease).catch((error) => console.log("caught", error.name));
    await execute("UPDATE item SET writer = 'paused'");
  });
}

await holdfast.withLock("k", work, { ttlMs: 3000 }).catch(console.log);
await library.close();
