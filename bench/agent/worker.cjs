// A Node program for main.go, which describes its input and output.

const { createInterface } = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");

const Redis = require("ioredis");
const { default: Redlock } = require("redlock5");

const holdfast = require("../../clients/node");

const locks = holdfast.connect(process.argv[2]);
const server = new Redis(process.argv[2]);
const redlock = new Redlock([server], { retryCount: -1 }); // By default, it gives up after 2 s.
const libraries = {
  own: (name, work) => locks.withLock(name, work),
  async peer(name, work) {
    const lock = await redlock.acquire([name], 30_000);
    await work();
    await lock.release();
  },
};
const now = () => performance.now() / 1000;

async function cycles(library, name, seconds, hold) {
  const samples = [];
  const end = now() + seconds;
  do {
    const start = now();
    await libraries[library](name, async () => {
      if (!hold) return;
      samples.push(now() - start);
      await sleep(1000 * hold);
    });
    if (!hold) samples.push(now() - start);
  } while (now() < end);
  return samples;
}

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    const [library, , callers, seconds, hold] = line.split(" ");
    const tasks = Array.from({ length: Number(callers) }, (_, i) => cycles(library, `${library}:${i}`, Number(seconds), Number(hold)));
    console.log((await Promise.all(tasks)).flat().join(" "));
  }
  server.disconnect();
}

main();
