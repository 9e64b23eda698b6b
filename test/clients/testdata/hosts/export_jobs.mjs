// Runs the BullMQ examples of the Node recipes, which the test has copied to the working directory.

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { execFileSync, spawnSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

import { Queue, UnrecoverableError } from "bullmq";
import * as holdfast from "holdfast";

const locks = holdfast.connect(process.env.HOLDFAST_STORE);
const connection = { url: process.env.BROKER };
const outside = AsyncResource.bind((f, ...args) => f(...args));
let [plan, tokens] = [[], new Set()];

const attempt = () => plan.shift()();
Object.assign(globalThis, { locks, connection, writeExport: attempt, writeIndex: attempt });
holdfast.onEvent(({ type, token }) => type === "acquired" && tokens.add(token));

const succeed = () => {};
const fail = () => Promise.reject(new Error("planned"));

async function until(condition) {
  for (const end = Date.now() + 90_000; !(await condition()); await sleep(20)) assert.ok(Date.now() < end, `never true: ${condition}`);
}

/** Returns a job once it has no attempt left to make. */
async function ended(queue, { id }) {
  await until(async () => ["completed", "failed"].includes(await queue.getJobState(id)));
  return queue.getJob(id);
}

/** Lets a worker in another process die during the next job. */
function crash(file) {
  const { signal, stderr } = spawnSync(process.execPath, [process.argv[1], "crash", file]);
  assert.equal(signal, "SIGKILL", String(stderr));
}

const scenarios = {
  async crash() {
    plan = [() => process.kill(process.pid, "SIGKILL")];
    await import(process.argv[3]);
  },

  async handles() {
    const { queue, requestExport, exporter } = await import("./exports.mjs");
    const jobs = [];
    const add = queue.add.bind(queue);
    queue.add = async (...args) => jobs.push(await add(...args));
    const run = async (id, ...actions) => {
      [plan, tokens] = [actions, new Set()];
      await requestExport(id);
      const job = await ended(queue, jobs.at(-1));
      assert.deepEqual([plan.length, tokens.size], [0, 1], "each attempt runs, under the first token");
      assert.deepEqual(await locks.holders(`lock:export:${id}`), []);
      return job;
    };

    await run("retried", fail, fail, succeed);
    assert.equal((await run("failed", fail, fail, fail)).failedReason, "planned");
    await run("hopeless", () => Promise.reject(new UnrecoverableError()));

    exporter.concurrency = 2;
    const original = await run("duplicated", async () => {
      await assert.rejects(outside(requestExport, "duplicated"), holdfast.HeldError);
      await until(() => jobs.at(-1).data.id === "duplicated");
      const duplicate = await ended(queue, await add("export", jobs.at(-1).data));
      assert.match(duplicate.failedReason, /adopt/);
    });
    assert.equal(original.failedReason, undefined);

    await exporter.pause();
    await requestExport("crashed");
    crash("./exports.mjs");
    exporter.resume();
    assert.match((await ended(queue, jobs.at(-1))).failedReason, /adopt/);
    await assert.rejects(requestExport("crashed"), holdfast.HeldError);
    execFileSync("holdfast", ["unlock", "--now", "--yes", "lock:export:crashed"], { stdio: "pipe" });
    await run("crashed", succeed);

    queue.add = fail;
    await assert.rejects(requestExport("unsent"), /planned/);
    assert.deepEqual(await locks.holders("lock:export:unsent"), []);
  },

  async names() {
    const queue = new Queue("indexes", { connection });
    const job = await queue.add("index", { id: 7 }, { attempts: 3 });
    crash("./indexes.mjs");
    plan = [fail, succeed];
    await import("./indexes.mjs");
    await ended(queue, job);
    assert.deepEqual([await queue.getJobState(job.id), plan.length], ["completed", 0]);
  },
};

await scenarios[process.argv[2]]();
if (process.argv[2] !== "crash") process.exit(0);
