// Lets PostgreSQL count the statements of each library's fence. The server needs pg_stat_statements.

import assert from "node:assert/strict";
import { after, test } from "node:test";

import * as holdfast from "holdfast";
import pg from "pg";

import { libraries, url } from "./libraries.mjs";

const admin = new pg.Pool({ connectionString: url });
after(() => admin.end());
await admin.query(`CREATE EXTENSION pg_stat_statements; ${holdfast.fenceSchema("postgres")}`);

async function statementsOf(work) {
  await admin.query("SELECT pg_stat_statements_reset()");
  await work();
  const { rows } = await admin.query("SELECT query, calls FROM pg_stat_statements WHERE query NOT LIKE '%pg_stat_statements%'");
  return rows.flatMap(({ query, calls }) => Array(Number(calls)).fill(query));
}

for (const [name, open] of Object.entries(libraries)) {
  test(`a repeated fence through ${name} sends three statements`, async (t) => {
    const library = await open({ maxWait: 60_000, timeout: 60_000 });
    t.after(library.close);
    await holdfast.withLock("k", (lease) => library.transaction((fence) => fence(lease)));
    const sent = await holdfast.withLock("k", (lease) => library.transaction((fence) => statementsOf(() => fence(lease))));
    assert.equal(sent.length, 3, sent.join("\n"));
  });
}
