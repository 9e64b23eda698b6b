// These tests need the command on the PATH, pgrep, an empty working directory and no agent. test/clients runs them.

import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join, resolve } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { buildSync } from "esbuild";

import * as holdfast from "../dist/index.js";
import { until, warningsOf } from "./support.mjs";

const token = (lease) => lease.token;
const storeIn = (folder) => `sqlite:${resolve(folder)}`;
const root = fileURLToPath(new URL("..", import.meta.url));
const command = join(process.env.PATH.split(delimiter)[0], "holdfast");
const agents = () => spawnSync("pgrep", ["-P", process.pid, "-f", "agent --private"]).stdout.toString().split("\n").filter(Boolean).map(Number);
const node = (args, env) => promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } });

function setEnv(t, name, value) {
  const before = process.env[name];
  process.env[name] = value;
  t.after(() => (before === undefined ? delete process.env[name] : (process.env[name] = before)));
}

test("the clients of a URL share one agent, from the first lock until the last lease", async () => {
  const [a, b] = [holdfast.connect(storeIn("shared")), holdfast.connect(storeIn("shared"))];
  assert.deepEqual(agents(), []);
  const [lease] = await Promise.all([a.acquire("a"), b.withLock("b", token)]);
  assert.equal(agents().length, 1);
  await Promise.all([a.close(), a.close(), b.close()]);
  await assert.rejects(a.withLock("c", token), { code: "closed" });
  assert.equal(agents().length, 1);
  await lease.release();
  await until(() => agents().length === 0);
});

test("no thread remains after the last close, and the next lease gets a new one", async (t) => {
  const running = new Set();
  const count = (worker) => running.add(worker.on("exit", () => running.delete(worker)));
  process.on("worker", count);
  t.after(() => process.off("worker", count));
  const warnings = warningsOf(t);
  for (const open of [holdfast.testStore, () => holdfast.connect(storeIn("threads"))]) {
    const locks = open();
    await locks.withLock("k", async () => {
      await holdfast.connect(storeIn("beside")).close();
      assert.equal(running.size, 1);
    });
    await locks.close();
    assert.equal(running.size, 0);
  }
  assert.equal(warnings(), "");
});

test("a name in one store is not held in another", async (t) => {
  const [a, b] = [holdfast.connect(storeIn("one")), holdfast.connect(storeIn("two"))];
  t.after(() => Promise.all([a.close(), b.close()]));
  await a.withLock("k", () => b.withLock("k", token, { waitMs: 0 }));
});

test("a killed agent is replaced, and its lease still excludes others", async (t) => {
  const [locks, folder] = [holdfast.connect(storeIn("killed")), process.cwd()];
  t.after(() => (process.chdir(folder), locks.close()));
  const lease = await locks.acquire("k", { ttlMs: 600_000 });
  mkdirSync("other");
  process.chdir("other");
  process.kill(agents()[0], "SIGKILL");
  await assert.rejects(locks.acquire("k", { waitMs: 0 }), holdfast.HeldError);
  lease.check();
  t.mock.method(process, "emitWarning", () => {});
  await lease.release();
});

test("a store in memory is not replaced while it has leases", async (t) => {
  const locks = holdfast.connect("memory:");
  t.after(locks.close);
  t.mock.method(process, "emitWarning", () => {});
  const lease = await locks.acquire("k", { ttlMs: 600_000 });
  process.kill(agents()[0], "SIGKILL");
  await assert.rejects(locks.acquire("k"), /when its leases have ended/);
  await lease.release();
  await locks.withLock("k", token);
});

test("a failed start says why, and is tried again", async (t) => {
  assert.throws(() => holdfast.connect(undefined), /sqlite:/);
  await assert.rejects(holdfast.connect("nonsense://:secret@127.0.0.1").withLock("k", token), (error) => error.code === "invalid" && !/secret/.test(error.message));
  const locks = holdfast.connect(storeIn("retried"));
  t.after(locks.close);
  setEnv(t, "HOLDFAST_COMMAND", resolve("missing"));
  await assert.rejects(locks.withLock("k", token), /missing did not start: ENOENT/);
  process.env.HOLDFAST_COMMAND = "";
  setEnv(t, "PATH", "");
  await assert.rejects(locks.withLock("k", token), /HOLDFAST_COMMAND.*package.*PATH/);
  process.env.HOLDFAST_COMMAND = command;
  await locks.withLock("k", token);
});

test("close neither waits for nor kills an agent that may be recording an outcome", async (t) => {
  // This agent confirms no release, and outlives its input.
  writeFileSync("recording.cjs", `#!${process.execPath}
    const server = require("http").createServer(async (request, response) => {
      const { requests } = await require("stream/consumers").json(request);
      const replyTo = ({ id, op }) => (op === "acquire" ? { id, status: 200, body: { token: "7", valid: 60 } } : { id, status: 202 });
      response.end(JSON.stringify({ version: "v", features: [], replies: requests?.map(replyTo) }));
    }).listen(0, "127.0.0.1", () => console.log(JSON.stringify({ url: "http://127.0.0.1:" + server.address().port, token: "t" })));
    setTimeout(process.exit, 60_000);`, { mode: 0o755 });
  setEnv(t, "HOLDFAST_COMMAND", resolve("recording.cjs"));
  t.mock.method(process, "emitWarning", () => {});
  const [locks, stop] = [holdfast.connect(storeIn("recording")), new AbortController()];
  await locks.withTick("k", "* * * * *", () => void setTimeout(() => stop.abort()), { signal: stop.signal });
  await locks.close();
  assert.equal(agents().length, 1);
  process.kill(agents()[0]);
  await until(() => agents().length === 0);
});

test("an agent that crashes at its start gives its reason, without secrets", async (t) => {
  const locks = holdfast.connect("redis://user:hunter%32@127.0.0.1:1?sentinel_password=swordfish");
  t.after(locks.close);
  const crash = 'read order; echo "fatal error: no memory for hunter2 $order"; yes goroutine | head -n 100000; exit 2';
  writeFileSync("crashing", `#!/bin/sh\n{ ${crash}; } >&2`, { mode: 0o755 });
  setEnv(t, "HOLDFAST_COMMAND", resolve("crashing"));
  const { message } = await locks.withLock("k", token).catch((error) => error);
  assert.match(message, /code 2: fatal error: no memory/);
  assert.doesNotMatch(message, /hunter|swordfish|goroutine/);
});

test("without a store, the module's functions offer sqlite:", async (t) => {
  setEnv(t, "HOLDFAST_STORE", " ");
  await assert.rejects(holdfast.withLock("k", token), { name: "UnavailableError", code: "no_agent", message: /sqlite:/ });
});

test("a test library can replace the module's functions", (t) => {
  t.mock.method(createRequire(import.meta.url)("../dist/index.js"), "withLock", () => {});
});

test("a program finds the packaged command and exits with a lease, also as a bundle", async () => {
  for (const part of ["dist", "package.json"]) cpSync(join(root, part), join("node_modules/holdfast", part), { recursive: true });
  const bin = `node_modules/holdfast-${process.platform}-${process.arch}/bin`;
  mkdirSync(bin, { recursive: true });
  writeFileSync(`${bin}/holdfast`, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o644 });
  writeFileSync("app.mjs", `import { acquire } from "holdfast";
    acquire("k").then(() => acquire("k", { waitMs: 0 })).catch((error) => console.log(error.name));`);
  for (const [outfile, format] of [["out/app.cjs", "cjs"], ["out/app.mjs", "esm"]]) {
    buildSync({ entryPoints: ["app.mjs"], absWorkingDir: process.cwd(), bundle: true, minify: true, platform: "node", format, outfile });
    assert.match(readFileSync(outfile, "utf8"), /--private/);
  }
  for (const [i, file] of ["app.mjs", "out/app.cjs", "out/app.mjs"].entries()) {
    assert.deepEqual({ ...(await node([file], { PATH: "", HOLDFAST_STORE: `sqlite:${resolve(`store${i}`)}` })) }, { stdout: "HeldError\n", stderr: "" });
  }
});

test("a program that may not start threads renews on its event loop", async () => {
  const program = `require(${JSON.stringify(root)}).withLock("k", async (lease) => {
    const deadline = () => process.uptime() + lease.remaining();
    for (const first = deadline(); deadline() < first + 0.5; lease.check()) await new Promise((resolve) => setTimeout(resolve, 50));
  }, { ttlMs: 4000 });`;
  const { stderr } = await node(["--permission", "--allow-net", "--allow-fs-read=*", "--allow-child-process", "--eval", program]);
  assert.match(stderr, /do not block the event loop/);
});

test("a program that may not use the network is told which permission it lacks", async () => {
  const program = `require(${JSON.stringify(root)}).withLock("k", () => {}).catch((error) => console.log(error.code, error.message));`;
  const { stdout } = await node(["--permission", "--allow-fs-read=*", "--allow-child-process", "--eval", program]);
  assert.match(stdout, /^no_agent .*; Node's permission model blocks it, so start Node with --allow-net$/m);
});
