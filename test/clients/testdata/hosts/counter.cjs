// A counter under a lock, as in counter.py.

const fs = require("node:fs");
const http = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");

const holdfast = require("../../../../clients/node");

const locks = process.env.HOLDFAST_AGENT ? holdfast : holdfast.connect(process.env.HOLDFAST_STORE);
const lock = locks.lock("k", { ttlMs: process.env.TTL * 1000 });

async function add(lease, seconds) {
  const [count, ...tokens] = fs.readFileSync("counter", "utf8").trim().split(" ");
  await sleep(seconds * 1000);
  fs.writeFileSync("counter", [Number(count) + 1, ...tokens, lease.token].join(" "));
}

const server = http.createServer(async (request, response) => {
  await lock.run((lease) => add(lease, request.url.split("?")[1]));
  response.end(String(process.pid));
});

locks.withLock("migration", () => {}).then(() => server.listen(process.env.PORT, "127.0.0.1"));
