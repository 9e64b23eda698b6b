// A caller for the tests. worker.py does the same.

const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

const holdfast = require("../../../clients/node");

async function add(lease) {
  const [count, ...tokens] = fs.readFileSync("counter", "utf8").trim().split(" ");
  await sleep(2);
  fs.writeFileSync("counter", [Number(count) + 1, ...tokens, lease.token].join(" "));
}

// claim prints the token, the time and the local deadline until the work ends.
async function claim(lease, seconds) {
  // Date.now rounds down, which must not move a start before the previous holder's end.
  const print = (now, until) => fs.writeSync(1, `${lease.token} ${now + 0.001} ${until}\n`);
  for (let start = Date.now() / 1000, deadline = 0; ; await sleep(20)) {
    const [now, left] = [Date.now() / 1000, lease.remaining()];
    if (now > start + seconds || left === 0) return deadline && print(now, Math.min(now, deadline));
    deadline = now + left;
    print(now, deadline);
  }
}

async function main(mode, n) {
  for (let i = 0; mode === "add" && i < n; i++) await holdfast.withLock("k", add);
  for (; mode === "claim"; await sleep(50)) {
    await holdfast.withLock("k", (lease) => claim(lease, n), { ttlMs: 3000 }).catch((error) => {
      if (!(error instanceof holdfast.HoldfastError)) throw error;
    });
  }
}

main(process.argv[2], Number(process.argv[3]));
