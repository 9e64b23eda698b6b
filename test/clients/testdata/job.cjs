// One machine's script for a tick or a period. job.py does the same.

const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

const holdfast = require(`${process.env.ROOT}/clients/node`);

const [kind, machine, outage] = process.argv.slice(2);
const options = { attempts: 2, waitMs: 90_000 };

async function work(lease) {
  fs.appendFileSync("runs", `attempt ${lease.attempt}\n`);
  while (!fs.existsSync(outage)) await sleep(100);
}

fs.writeFileSync(`${machine}.started`, "");
const job = kind === "tick" ? holdfast.withTick("job", "@yearly", work, options) : holdfast.withOnce("job", 3_600_000, work, options);
job.then(
  () => console.log("result: done"),
  (error) => {
    if (!(error instanceof holdfast.NotDueError)) throw error;
    console.log("result: skipped");
  },
);
