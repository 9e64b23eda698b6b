// How the outcome of a run reaches the agent. These tests need a current agent. test/clients runs them.

import assert from "node:assert/strict";
import { test } from "node:test";

import * as holdfast from "../dist/index.js";
import { has, relay } from "./relay.mjs";

const yearly = "0 0 1 1 *";
const warningsOf = (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  return () => mock.calls.map((call) => call.arguments[0]).join("\n");
};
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

test("an outcome is awaited under an agent without batches", async (t) => {
  let releases = 0;
  await relay(t, ({ path, body }) => {
    if (path === "/v1/hello") return { status: 404, body: { code: "not_found", error: "unknown request" } };
    if (!body.outcome) return { status: 200, body: { token: "7", valid: 60 } };
    return ++releases < 3 ? { status: 503, body: { code: "unavailable", error: "not yet" } } : { status: 204 };
  });
  await holdfast.withTick("old", yearly, () => {});
  assert.equal(releases, 3);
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
