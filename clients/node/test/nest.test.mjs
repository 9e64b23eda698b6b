// The ticks that the adapter for NestJS names. The soak has the tests with NestJS itself.

import assert from "node:assert/strict";
import { mock, test } from "node:test";
import timers from "node:timers/promises";

import holdfast from "../dist/index.js";

const hour = 3_600_000;
const schedule = { Cron: () => () => {}, Interval: () => () => {}, Timeout: () => () => {} };

let seed = 1;
const random = (limit) => (seed = (seed * 48271) % 2147483647) % limit;

// replica returns a function that calls a job as NestJS's timer does, and the ticks that it has named.
async function replica(choose, registry) {
  const { tickProvider, ...decorators } = holdfast.forNest(schedule);
  const [jobs, named] = [{}, []];
  choose(decorators)(jobs, "work");
  const withTick = async (_, { fields }) => named.push([Date.parse(fields.tick), Date.parse(fields.next)]);
  await tickProvider({ useFactory: () => ({ withTick }) }).useFactory(registry);
  return { fire: () => jobs[Object.getOwnPropertyNames(jobs)[0]](), named };
}

async function tickOfCron(next, fired) {
  const at = (time) => ({ toMillis: () => time, plus: (ms) => at(time + ms) });
  const timer = { nextDate: () => at(0), cronTime: { getNextDateFrom: (start) => at(next(start.toMillis())) } };
  const { fire, named } = await replica(({ Cron }) => Cron("", { name: "job" }), { doesExist: () => true, getCronJob: () => timer });
  const now = mock.method(Date, "now", () => fired);
  await fire();
  now.mock.restore();
  return named[0];
}

test("a timer that is late by any time names the latest tick", async () => {
  const ticks = [0];
  while (ticks.length < 200) ticks.push(ticks.at(-1) + 1000 * (1 + random(10 ** random(7))));
  const next = (time) => ticks.find((tick) => tick > time);
  for (let i = 1; i + 1 < ticks.length; i++) {
    const gap = ticks[i + 1] - ticks[i];
    for (const late of [0, random(gap), gap - 1]) assert.deepEqual(await tickOfCron(next, ticks[i] + late), [ticks[i], ticks[i + 1]]);
  }
});

test("a timer that was started in a repeated hour names the first occurrence", async () => {
  const [first, second, tomorrow] = [1.5 * hour, 2.5 * hour, 26.5 * hour];
  const next = (time) => (time < first ? first : time >= 2 * hour && time < second ? second : tomorrow);
  assert.deepEqual(await tickOfCron(next, second), [first, tomorrow]);
});

test("an interval whose timer drifts names each multiple once", async (t) => {
  let now = 1e12 + 900;
  t.mock.method(Date, "now", () => now);
  t.mock.method(timers, "setTimeout", async () => {});
  const { fire, named } = await replica(({ Interval }) => Interval("job", 1000), { doesExist: () => true, getInterval: () => ({}) });
  for (let i = 0; i < 500; i++, now += (i < 250 ? 950 : 1000) + random(50)) await fire();
  assert.ok(named.length > 480);
  assert.deepEqual(named, named.map((_, i) => [1e12 + 1000 * (i + 1), 1e12 + 1000 * (i + 2)]));
});

test("what replicas cannot share is refused where it is declared", () => {
  const { Cron, Interval } = holdfast.forNest(schedule);
  assert.throws(() => Cron("* * * * *"), /same name on all replicas/);
  assert.throws(() => Interval(1000), /same name on all replicas/);
  assert.throws(() => Cron(new Date(), { name: "job" }), /use a cron expression/);
  assert.throws(() => Cron("* * * * *", { name: "job", ttlMs: -1 }), /ttlMs/);
  assert.throws(() => Interval("job", 1000, { waitMs: 0 }), /unknown option/);
  for (const ms of [0, 1.5, 2 ** 31]) assert.throws(() => Interval("job", ms), /whole milliseconds/);
  assert.throws(() => Interval("job", 1000)(class {}, "work"), /static/);
});
