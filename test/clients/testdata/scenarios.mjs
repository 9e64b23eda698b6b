// Callers for the soak. The first argument selects one.

import assert from "node:assert/strict";
import { execSync, spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import * as holdfast from "holdfast";

const many = (call) => Promise.all(Array.from({ length: 5000 }, (_, i) => call(i)));
const announce = (name) => writeFileSync(name, "");

async function until(name) {
  while (!existsSync(name)) await sleep(20);
}

const scenarios = {
  async blocked(name) {
    await holdfast.withLock(name, () => {
      execSync("sleep 40");
      assert.equal(spawnSync("holdfast", ["run", "--no-wait", name, "--", "true"]).status, 75);
    });
  },

  async semaphore() {
    let inside = 0;
    await many(() =>
      holdfast.withSemaphore("sem", 10, async () => {
        assert.ok(++inside <= 10);
        closeSync(openSync("/dev/null"));
        await sleep(5);
        inside--;
      }),
    );
  },

  // The leases are held for longer than their TTL.
  async leases() {
    const leases = await many((i) => holdfast.acquire(`k${i}`));
    await sleep(35_000);
    await Promise.all(leases.map((lease) => lease.release()));
  },

  // Three leases of different ages last until the test has ended its fault, and a new call works then.
  async endure() {
    const hold = async (i) => {
      await sleep(i * 4000);
      await holdfast.withLock(`k${i}`, () => (announce(`started${i}`), until("recovered").then(() => sleep(20_000))));
    };
    await Promise.all([0, 1, 2].map(hold));
    await holdfast.withLock("k0", () => {}, { waitMs: 0 });
  },

  async outage() {
    await assert.rejects(holdfast.withLock("k", assert.fail, { waitMs: 0 }), holdfast.UnavailableError);
    announce("started");
    await until("recovered");
    for (let tries = 0; !(await holdfast.withLock("k", () => true).catch((error) => assert.ok(++tries < 100, error))); ) await sleep(200);
  },

  // Ten calls wait while the event loop is blocked.
  async blockedWaiters() {
    const waits = Array.from({ length: 10 }, () => holdfast.withLock("k", () => {}));
    await sleep(2000);
    execSync("touch started; while [ ! -e recovered ]; do sleep 0.1; done");
    await Promise.all(waits);
  },

  async askAndBlock() {
    for (let i = 0; i < 20; i++) await holdfast.withLock("first", () => sleep(10)); // The stream opens meanwhile.
    // No reply is read between two of these callbacks.
    setImmediate(() => {
      for (let i = 0; i < 200; i++) void holdfast.withElection(`election${i}`, "", () => {});
      for (let i = 0; i < 200; i++) void holdfast.withLock(`mutex${i}`, () => {});
    });
    setImmediate(() => execSync("touch started; while [ ! -e done ]; do sleep 0.1; done"));
  },

  // Twelve tasks adopt a lock each. The first one to get its lock blocks the event loop.
  async adoptAndBlock(seconds) {
    const names = Array.from({ length: 12 }, (_, i) => `export${i}`);
    const handles = [];
    for (const name of names) handles.push(await holdfast.withLock(name, (lease) => lease.detach(), { ttlMs: 900_000 }));
    const ran = [];
    const task = (lease) => {
      if (ran.length === 0) execSync(`sleep ${seconds}`);
      ran.push(lease.name);
    };
    await Promise.all(handles.map((handle) => holdfast.withAdopted(handle, task)));
    assert.deepEqual(ran.toSorted(), names.toSorted());
    await holdfast.withLock(names, () => {}, { waitMs: 0 });
  },

  async churn() {
    const cycles = async (_, i) => {
      while (!existsSync("done")) await holdfast.withLock(`node${i}`, () => sleep(20));
    };
    await holdfast.withLock("node", () => Promise.all([sleep(1000, "node").then(announce), ...Array.from({ length: 20 }, cycles)]));
  },

  // Every process gets the signal, as under systemd.
  async drain() {
    const alive = setInterval(() => {}, 1000);
    await holdfast.withLock("k", () => new Promise((resolve) => (process.once("SIGTERM", resolve), announce("started"))));
    await holdfast.withLock("k", () => {}, { waitMs: 0 });
    clearInterval(alive);
  },
};

process.on("warning", (warning) => assert.doesNotMatch(warning.message, /not confirmed|has failed/));
scenarios[process.argv[2]](process.argv[3]);
