// These tests need Linux, the command on the PATH, HOLDFAST_STORE and no agent. test/clients runs them.
// The main thread never loads the client.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";

import { until } from "./support.mjs";

const prelude = `const { parentPort } = require("node:worker_threads");
  const holdfast = require(${JSON.stringify(fileURLToPath(new URL("..", import.meta.url)))});
  const [locks, asking] = [false, true].map((releaseAtExit) => holdfast.connect(process.env.HOLDFAST_STORE, { releaseAtExit }));
  const long = { ttlMs: 600_000 };
  const stay = () => new Promise((resolve) => (parentPort.once("message", resolve), parentPort.postMessage("held")));`;

function start(code, options) {
  const worker = new Worker(`${prelude} (async () => { ${code} })();`, { eval: true, ...options });
  const exited = new Promise((resolve) => worker.on("error", () => {}).on("exit", resolve));
  return Object.assign(worker, { exited });
}

async function holding(t, code, options) {
  const worker = start(code, options);
  t.after(() => worker.terminate());
  await once(worker, "message");
  return worker;
}

function childrenOf(parent) {
  return readdirSync("/proc").flatMap((pid) => {
    try {
      const [state, parentId] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
      return Number(parentId) === parent ? [{ pid: Number(pid), dead: state === "Z" }] : [];
    } catch {
      return []; // It is no process, or has just ended.
    }
  });
}

const reapers = () => childrenOf(process.pid).filter(({ dead }) => !dead);
const agents = () => reapers().flatMap(({ pid }) => childrenOf(pid));
const isFree = (name) => spawnSync("holdfast", ["run", "--no-wait", name, "--", "true"]).status === 0;

test("workers that start together share one reaper, and leave no agent", async (t) => {
  const workers = await Promise.all(["a", "b", "c"].map((name) => holding(t, `await locks.withLock("${name}", stay)`)));
  assert.equal(agents().length, 3);
  for (const worker of workers) worker.postMessage("return");
  assert.deepEqual(await Promise.all(workers.map((worker) => worker.exited)), [0, 0, 0]);
  await until(() => agents().length === 0);
  assert.equal(childrenOf(process.pid).length, 1);
});

test("no dead child stays, however a worker ends", async (t) => {
  const ends = ["", "throw new Error()", "process.exit(3)", "await Promise.all([locks.close(), asking.close()])"];
  for (const end of ends) await start(`await locks.withLock("k", () => {}); ${end}`).exited;
  for (const ms of [0, 5]) await start(`void locks.holders("k"); setTimeout(process.exit, ${ms})`).exited;
  await (await holding(t, `await locks.holders("k"); await stay()`)).terminate();
  await until(() => agents().length === 0);
  assert.deepEqual(childrenOf(process.pid).map(({ dead }) => dead), [false]);
});

test("the end of a worker frees only its own locks, and only those for which it has asked", async (t) => {
  const other = await holding(t, `await asking.withLock("other", stay, long)`);
  const ending = await holding(t, `await locks.acquire("left", long); await asking.withLock("asked", stay, long)`);
  await ending.terminate();
  await until(() => isFree("asked"));
  await until(() => agents().length === 1);
  assert.deepEqual([isFree("left"), isFree("other")], [false, false]);
  other.postMessage("return");
  assert.equal(await other.exited, 0);
});

test("a terminated worker keeps its lock until its write has ended", async (t) => {
  spawnSync("mkfifo", ["fifo"]);
  const worker = await holding(t, `await asking.withLock("writing", () => (require("fs").writeFile("fifo", "", () => {}), stay()), long)`);
  const terminated = worker.terminate();
  const waited = spawnSync("holdfast", ["run", "--wait", "500ms", "writing", "--", "true"], { encoding: "utf8" });
  const reader = openSync("fifo", "r+");
  await terminated;
  closeSync(reader);
  assert.match(waited.stderr, /held by/);
  await until(() => isFree("writing"));
});

test("an agent has the variables of its own worker", async (t) => {
  await until(() => agents().length === 0);
  await holding(t, `await locks.withLock("variables", stay)`, { env: { ...process.env, OF_THIS_WORKER: "1" } });
  assert.match(readFileSync(`/proc/${agents()[0].pid}/environ`, "utf8"), /OF_THIS_WORKER=1/);
});

test("a worker is told why its agent has not started", async () => {
  writeFileSync("crashing", "#!/bin/sh\necho no memory >&2; exit 2", { mode: 0o755 });
  for (const [env, cause] of [
    [{ HOLDFAST_COMMAND: "./missing" }, /ENOENT/],
    [{ HOLDFAST_COMMAND: "./crashing" }, /code 2: no memory/],
    [{ HOLDFAST_STORE: "nonsense://" }, /nonsense/],
  ]) {
    const worker = start(`await locks.holders("k")`, { env: { ...process.env, ...env } });
    assert.match((await once(worker, "error"))[0].message, cause);
  }
});

test("SQLite frees the locks of a killed program's worker before that program is reaped", async () => {
  const work = `${prelude} void locks.withLock("killed", () => process.kill(process.pid, "SIGKILL"), long);`;
  const env = { ...process.env, HOLDFAST_STORE: `sqlite:${process.cwd()}/killed` };
  const program = spawn(process.execPath, ["-e", `new worker_threads.Worker(${JSON.stringify(work)}, { eval: true })`], { env });
  // This thread reaps nothing while it is blocked.
  const script = `until grep -q ') Z ' /proc/${program.pid}/stat; do sleep 0.05; done; holdfast run --wait 20s killed -- true`;
  assert.equal(spawnSync("sh", ["-c", script], { env, timeout: 60_000 }).status, 0);
  await once(program, "exit");
});

test("a killed reaper ends no lease, and is replaced", async (t) => {
  const worker = await holding(t, `await asking.withLock("kept", stay, long)`);
  const [killed] = reapers().filter(({ pid }) => childrenOf(pid).length > 0);
  process.kill(killed.pid, "SIGKILL");
  await until(() => !reapers().some(({ pid }) => pid === killed.pid));
  await holding(t, `await locks.withLock("next", stay)`);
  assert.deepEqual([agents().length, isFree("kept")], [1, false]);
  worker.postMessage("return");
  assert.equal(await worker.exited, 0);
});
