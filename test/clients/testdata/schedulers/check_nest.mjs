// The adapter with the real NestJS, on a store in memory.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import * as schedule from "@nestjs/schedule";
import holdfast from "holdfast";

const { until } = await import(`${process.env.ROOT}/clients/node/test/support.mjs`);
const minute = 60_000;

const opened = [];
afterEach(async () => {
  while (opened.length > 0) await opened.pop().close();
});

// start runs a program with one method, which has the decorators that choose returns.
function start(choose, work, providers) {
  return launch(declare(choose, work, providers));
}

function declare(choose, work, providers = (tickProvider) => [tickProvider()], imports = [schedule.ScheduleModule.forRoot()]) {
  const { tickProvider, ...decorators } = holdfast.forNest(schedule);
  class Jobs {
    work(lease) {
      return work(lease, this);
    }
  }
  decorateWork(Jobs, choose(decorators));
  return { Root: moduleOf({ imports, providers: [Jobs, ...providers(tickProvider)] }), Jobs };
}

function decorateWork({ prototype }, decorators) {
  const descriptor = Object.getOwnPropertyDescriptor(prototype, "work");
  Object.defineProperty(prototype, "work", Reflect.decorate(decorators, prototype, "work", descriptor));
}

function moduleOf(metadata) {
  class Some {}
  Module(metadata)(Some);
  return Some;
}

async function launch({ Root, Jobs }) {
  const errors = [];
  const logger = { log() {}, warn() {}, error: (error) => errors.push(String(error)) };
  const app = await NestFactory.createApplicationContext(Root, { logger, abortOnError: false });
  opened.push(app);
  return { app, errors, jobs: app.get(Jobs), registry: app.get(schedule.SchedulerRegistry) };
}

const eachSecond = ({ Cron }) => [Cron("* * * * * *", { name: "job" })];
const never = ({ Cron }) => [Cron("0 3 * * *", { name: "job", disabled: true })];

// fire does what the job's timer does at a time.
async function fire(t, { registry }, time) {
  const job = registry.getCronJob("job");
  const now = t.mock.method(Date, "now", () => time);
  job.waitForCompletion = true;
  const done = job.fireOnTick();
  now.mock.restore();
  await done;
}

test("replicas that start at any time or fire late name the ticks of one that always runs", async (t) => {
  const days = [
    ["2025-03-29T22:00Z", { timeZone: "Europe/Berlin" }],
    ["2025-10-25T22:00Z", { timeZone: "Europe/Berlin" }],
    ["2025-04-05T13:00Z", { timeZone: "Australia/Sydney" }],
    ["2025-10-04T13:00Z", { timeZone: "Australia/Sydney" }],
    ["2025-04-05T13:00Z", { timeZone: "Australia/Lord_Howe" }],
    ["2025-06-01T03:00Z", { utcOffset: -210 }],
  ];
  for (const [day, zone] of days) {
    for (const expression of ["30 2 * * *", "45 1 * * *", "15 */20 * * * *", "0 * * * *"]) {
      let named;
      const locks = { withTick: async (_, tick) => (named = Date.parse(tick.fields.tick)) };
      const choose = ({ Cron }) => [Cron(expression, { name: "job", disabled: true, ...zone })];
      const program = await start(choose, assert.fail, (tickProvider) => [tickProvider({ useFactory: () => locks })]);
      const nextFiring = (time) => {
        const now = t.mock.method(Date, "now", () => time);
        const next = program.registry.getCronJob("job").nextDate().toMillis();
        now.mock.restore();
        return next;
      };
      const [begin, end] = [Date.parse(day), Date.parse(day) + 300 * minute];
      const ticks = [begin];
      while (ticks.at(-1) < end) ticks.push(nextFiring(ticks.at(-1)));
      for (let started = begin; started < end; started += 23 * minute) {
        for (const late of [0, 7 * minute]) {
          const time = nextFiring(started) + late;
          await fire(t, program, time);
          assert.deepEqual(new Date(named), new Date(ticks.findLast((tick) => tick <= time)), `${expression} from ${new Date(started).toISOString()}`);
        }
      }
    }
  }
});

test("a replica whose local zone gives it other ticks is refused", async (t) => {
  opened.push(holdfast.testStore());
  const errors = [];
  let runs = 0;
  for (const [zone, time] of [["Europe/Berlin", "2025-06-01T01:00Z"], ["Europe/London", "2025-06-01T02:00Z"]]) {
    process.env.TZ = zone;
    const program = await start(never, () => runs++);
    await fire(t, program, Date.parse(time));
    errors.push(...program.errors);
  }
  assert.equal(runs, 1);
  assert.match(errors.join(), /Jobs.work was not run here.*the option timeZone/);
});

test("other decorators apply in either order", async () => {
  opened.push(holdfast.testStore());
  for (const order of ["slice", "reverse"]) {
    let calls = 0;
    const replace = () => ({ value: () => calls++ });
    await start(({ Cron }) => [replace, Cron("* * * * * *", { name: order })][order](), assert.fail);
    await until(() => calls > 0);
  }
});

test("a direct call runs each time, and fireOnTick only if the latest tick has not run", async (t) => {
  opened.push(holdfast.testStore());
  const [now, leases] = [Date.now(), []];
  const program = await start(never, (lease) => leases.push(lease));
  for (let i = 0; i < 2; i++) {
    await fire(t, program, now);
    await program.jobs.work();
  }
  assert.deepEqual(leases.map((lease) => lease?.name), ["job", undefined, undefined]);
});

const eachKind = [eachSecond, ({ Interval }) => [Interval("job", 1000)]];

function assertEachTickOnce(ticks) {
  assert.ok(ticks.every((tick) => tick instanceof Date), "a run had no tick");
  assert.equal(new Set(ticks.map(Number)).size, ticks.length);
}

test("a second ScheduleModule.forRoot adds no run", async () => {
  for (const choose of eachKind) {
    opened.push(holdfast.testStore());
    const ticks = [];
    const imports = [schedule.ScheduleModule.forRoot(), moduleOf({ imports: [schedule.ScheduleModule.forRoot()] })];
    const { app } = await launch(declare(choose, (lease) => ticks.push(lease.tick), undefined, imports));
    await until(() => ticks.length >= 5);
    await app.close();
    assertEachTickOnce(ticks);
  }
});

test("a job that only a second ScheduleModule.forRoot has is reported", async () => {
  opened.push(holdfast.testStore());
  for (const choose of eachKind) {
    const { ScheduleModule } = schedule;
    const imports = [ScheduleModule.forRoot({ cronJobs: false, intervals: false }), moduleOf({ imports: [ScheduleModule.forRoot()] })];
    const { app, errors } = await launch(declare(choose, assert.fail, undefined, imports));
    await until(() => errors.length > 0);
    assert.match(errors[0], /only in the root module/);
    await app.close();
  }
});

test("two applications in one process share the ticks, and either goes on alone", async () => {
  for (const choose of eachKind) {
    for (const order of ["slice", "reverse"]) {
      opened.push(holdfast.testStore());
      const runs = [];
      const declared = declare(choose, (lease, jobs) => runs.push({ tick: lease.tick, jobs }));
      const [closed, left] = (await Promise.all([launch(declared), launch(declared)]))[order]();
      await until(() => runs.length >= 2);
      await closed.app.close();
      const before = runs.length;
      await until(() => runs.length >= before + 2);
      await left.app.close();
      assert.ok(runs.slice(before).every(({ jobs }) => jobs === left.jobs), "a closed application ran the job");
      assertEachTickOnce(runs.map(({ tick }) => tick));
    }
  }
});

test("each application in a process uses its own client", async (t) => {
  const used = [];
  let clients = 0;
  const useFactory = (number = ++clients) => ({ withTick: async () => used.push(number) });
  const declared = declare(never, assert.fail, (tickProvider) => [tickProvider({ useFactory })]);
  const programs = [await launch(declared), await launch(declared)];
  await sleep(0); // NestJS calls the timeouts.
  for (const program of programs.toReversed()) await fire(t, program, Date.now());
  assert.deepEqual(used, [2, 1]);
});

test("the schedule of an overriding method replaces the inherited one", async () => {
  opened.push(holdfast.testStore());
  const { Cron, Interval, tickProvider } = holdfast.forNest(schedule);
  class Base {
    work() {}
  }
  class Jobs extends Base {
    work() {}
  }
  decorateWork(Base, [Interval("inherited", 60_000)]);
  decorateWork(Jobs, [Cron("0 3 * * *", { name: "early" }), Cron("0 23 * * *", { name: "late" })]);
  const Root = moduleOf({ imports: [schedule.ScheduleModule.forRoot()], providers: [Jobs, tickProvider()] });
  const { registry } = await launch({ Root, Jobs });
  assert.deepEqual([...registry.getCronJobs().keys(), ...registry.getIntervals()].sort(), ["early", "late"]);
});

test("a job that the program deletes at its start causes no error", async () => {
  opened.push(holdfast.testStore());
  const { registry, errors } = await start(never, assert.fail);
  registry.deleteCronJob("job");
  await sleep(0); // NestJS calls the timeouts.
  assert.deepEqual(errors, []);
});

test("a failure is logged, and another replica makes the next attempt", async (t) => {
  opened.push(holdfast.testStore());
  const choose = ({ Cron }) => [Cron("0 3 * * *", { name: "job", disabled: true, attempts: 2 })];
  const [now, attempts] = [Date.now(), []];
  const failing = await start(choose, () => Promise.reject(new holdfast.NotDueError("of another lock")));
  await fire(t, failing, now);
  assert.match(failing.errors.join(), /of another lock/);
  await fire(t, await start(choose, (lease) => attempts.push(lease.attempt)), now);
  assert.deepEqual(attempts, [2]);
});

test("a long run is not overlapped, and shutdown waits for it but starts no other", async () => {
  opened.push(holdfast.testStore());
  let [runs, finish] = [0];
  const program = await start(eachSecond, () => new Promise((resolve) => ([runs, finish] = [runs + 1, resolve])));
  await until(() => program.errors.some((text) => text.includes("was not run here")));
  const closing = program.app.close();
  assert.equal(await Promise.race([closing, sleep(1500, "waiting")]), "waiting");
  finish();
  await closing;
  assert.equal(runs, 1);
});

test("an interval ends when it is cleared or deleted", async () => {
  opened.push(holdfast.testStore());
  for (const stop of [(registry) => clearInterval(registry.getInterval("job")), (registry) => registry.deleteInterval("job")]) {
    const ticks = [];
    const program = await start(({ Interval }) => [Interval("job", 300)], (lease) => ticks.push(lease.tick));
    await until(() => ticks.length > 0);
    await new Promise((resolve) => {
      const timer = program.registry.getInterval("job");
      const call = timer._onTimeout;
      timer._onTimeout = () => resolve(void call()); // The next multiple is now planned.
    });
    stop(program.registry);
    const stopped = new Date(); // An earlier tick may still be waiting for its lock, and runs after this.
    await sleep(700);
    assert.deepEqual(ticks.filter((tick) => tick > stopped), []);
  }
});

test("the client can be injected", async (t) => {
  const locks = holdfast.connect("memory:");
  opened.push(locks);
  let holders;
  const providers = (tickProvider) => [{ provide: "locks", useValue: { locks } }, tickProvider({ inject: ["locks"], useFactory: (all) => all.locks })];
  await fire(t, await start(never, async () => (holders = await locks.holders("job")), providers), Date.now());
  assert.equal(holders.length, 1);
});

test("a missing provider or store shows at the start", async () => {
  const { errors } = await start(never, assert.fail, () => []);
  await until(() => errors.join().includes("add tickProvider()"));
  delete process.env.HOLDFAST_STORE;
  await assert.rejects(start(never, assert.fail), /HOLDFAST_STORE/);
});
