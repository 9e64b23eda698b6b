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
  own: (work) => locks.withLock("own", work),
  async peer(work) {
    const lock = await redlock.acquire(["peer"], 30_000);
    await work();
    await lock.release();
  },
};
const now = () => performance.now() / 1000;

async function cycles(library, seconds, hold) {
  const samples = [];
  const end = now() + seconds;
  do {
    const start = now();
    await libraries[library](async () => {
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
    const [library, seconds, hold] = line.split(" ");
    console.log((await cycles(library, Number(seconds), Number(hold))).join(" "));
  }
  server.disconnect();
}

main();
