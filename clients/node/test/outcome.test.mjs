// How the outcome of a run reaches the agent. These tests need a current agent. test/clients runs them.

import assert from "node:assert/strict";
import { test } from "node:test";

import * as holdfast from "../dist/index.js";
import { has, relay } from "./relay.mjs";
import { warningsOf } from "./support.mjs";

const yearly = "0 0 1 1 *";
const batchOf = (reply) => ({ status: 200, body: { replies: [reply] } });

test("an abort ends the wait for an outcome, after the agent has got it", async (t) => {
  const [warnings, stop] = [warningsOf(t), new AbortController()];
  const outcomes = new Set();
  await relay(t, (request) => {
    if (!has(request, "release")) return request.forward();
    outcomes.add(request.body.requests[0].body.outcome);
    stop.abort();
    return batchOf({ status: 202 });
  });
  assert.equal(await holdfast.withTick("aborted", yearly, () => "done", { signal: stop.signal }), "done");
  assert.deepEqual([...outcomes], ["succeeded"]);
  assert.match(warnings(), /"aborted" may run again.*the agent keeps trying/);
});

test("a signal that was aborted during the work does not cost the outcome", async (t) => {
  const [warnings, stop] = [warningsOf(t), new AbortController()];
  await holdfast.withTick("earlier", yearly, () => stop.abort(), { signal: stop.signal, attempts: 2 });
  await assert.rejects(holdfast.withTick("earlier", yearly, assert.fail, { attempts: 2, waitMs: 0 }), holdfast.NotDueError);
  assert.doesNotMatch(warnings(), /again/);
});

test("a lost outcome says that the tick may run again", async (t) => {
  const warnings = warningsOf(t);
  const replies = [
    { status: 204, body: { warnings: ["the agent's own words"] } },
    { status: 410, body: { code: "unknown", error: "the agent was restarted" } },
  ];
  await relay(t, (request) => (has(request, "release") ? batchOf(replies.shift()) : request.forward()));
  for (const name of ["first", "second"]) await holdfast.withTick(name, yearly, () => {});
  assert.match(warnings(), /own words\n.*"second" may run again.*restarted/);
});

test("a failed run is recorded with the name of its error, and without its message", async (t) => {
  const reports = new Map();
  await relay(t, (request) => {
    if (has(request, "release")) reports.set(request.body.requests[0].id, request.body.requests[0].body);
    return request.forward();
  });
  for (const [i, thrown] of [new RangeError("secret"), "secret", { name: "x".repeat(5000) }, undefined].entries()) {
    await assert.rejects(holdfast.withTick(`failing${i}`, yearly, () => Promise.reject(thrown)), (error) => error === thrown);
  }
  const failed = { outcome: "failed" };
  assert.deepEqual([...reports.values()], [{ ...failed, details: "RangeError" }, failed, failed, failed]);
});

test("a period has one success, and a failure is repeated only with attempts", async () => {
  const fail = () => Promise.reject(new RangeError());
  const once = (name, work, options) => holdfast.withOnce(name, 5_400_000, work, options);
  await assert.rejects(once("single", fail), RangeError);
  await assert.rejects(once("single", assert.fail), holdfast.NotDueError);
  await assert.rejects(once("twice", fail, { attempts: 2 }), RangeError);
  assert.deepEqual(await once("twice", (lease) => [lease.attempt, lease.tick], { attempts: 2 }), [2, undefined]);
  await assert.rejects(once("twice", assert.fail, { attempts: 2 }), holdfast.NotDueError);
});

test("a period is in milliseconds", async () => {
  for (const every of [90, "90m", undefined, NaN]) await assert.rejects(holdfast.withOnce("unit", every, assert.fail), /everyMs must be/);
  for (const every of [3600, 5400, 86_400, 30 * 86_400]) {
    const message = new RegExp(`${every} looks like seconds; pass ${every}000, or ${every + 1} `);
    await assert.rejects(holdfast.withOnce("unit", every, assert.fail), { code: "invalid", message });
  }
  for (const every of [1500, 3601, 6000, 3_600_000, 86_400_000]) await holdfast.withOnce(`every ${every}`, every, () => {});
});
