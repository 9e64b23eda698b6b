// What every library's fence must do. The store in HOLDFAST_STORE has an epoch, so its tokens exceed 2^53.

import assert from "node:assert/strict";
import { after, afterEach, beforeEach, describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { inspect } from "node:util";

import * as holdfast from "holdfast";
import mysql from "mysql2/promise";
import pg from "pg";

import { dialect, libraries, oldDrizzle, url } from "./libraries.mjs";

const write = "INSERT INTO item VALUES (1)";
const read = "SELECT n FROM item";
const first = dialect === "mysql" ? "DO 1" : write; // On MySQL, a write would make the fence late.
const waiters = {
  postgres: "SELECT 1 FROM pg_stat_activity WHERE usename = user AND wait_event_type = 'Lock'",
  mysql: "SELECT 1 FROM information_schema.processlist WHERE db = DATABASE() AND state = 'update'",
}[dialect];

const admin = dialect === "mysql" ? mysql.createPool({ uri: url, supportBigNumbers: true }) : new pg.Pool({ connectionString: url });
const other = await (admin.getConnection?.() ?? admin.connect());
after(() => (other.release(), admin.end()));
await admin.query(holdfast.fenceSchema(dialect));
await admin.query("CREATE TABLE item (n INTEGER)");

async function column(query) {
  const result = await admin.query(query);
  return (result.rows ?? result[0]).map((row) => String(Object.values(row)[0]));
}

const hasAria = dialect === "mysql" && (await column("SHOW ENGINES")).includes("Aria");
if (hasAria) await admin.query("CREATE TABLE price ENGINE=Aria AS SELECT 1 AS n");

// Returns the number of statements that are prepared in a library's session.
async function countPrepared(execute) {
  const number = async (query) => Number(/'(\d+)'/.exec(inspect(await execute(query), { depth: 3 }))[1]); // The results differ in shape.
  if (dialect === "postgres") return number("SELECT count(*)::text AS value FROM pg_prepared_statements");
  const counter = (name) => number(`SHOW STATUS LIKE 'Com_stmt_${name}'`);
  // The first counter includes the statements that the server has refused to prepare.
  return Math.min(await counter("prepare"), await counter("execute")) - (await counter("close"));
}

const record = (token, db = admin) => db.query(`INSERT INTO holdfast_fence (name, token) VALUES ('k', ${token})`);

async function commit(lease) {
  await other.query("BEGIN");
  await lease.fence(other);
  await other.query("COMMIT");
}

test("a Drizzle that is too old is told what to write", async (t) => {
  const library = await oldDrizzle({ direct: true });
  t.after(library.close);
  const fenced = holdfast.withLock("old", (lease) => library.transaction((fence) => fence(lease)));
  await assert.rejects(fenced, { code: "invalid", message: /Drizzle 0\.34.*sql\.raw/ });
});

for (const [name, open] of Object.entries(libraries)) {
  describe(name, async () => {
    const library = await open({ maxWait: 60_000, timeout: 60_000 }); // Prisma's limits are short for a busy machine.
    let lease;
    after(library.close);
    afterEach(() => lease.release());
    beforeEach(async () => {
      await admin.query("DELETE FROM holdfast_fence");
      await admin.query("DELETE FROM item");
      lease = await holdfast.acquire("k");
    });

    test("a fence can be repeated after an engine without savepoints", { skip: !hasAria }, async () => {
      await library.transaction(async (fence, execute) => {
        await fence(lease);
        await execute("SELECT n FROM price");
        await fence(lease);
      });
      assert.deepEqual(await column("SELECT token FROM holdfast_fence"), [String(lease.token)]);
    });

    async function fencedWrite() {
      await library.transaction(async (fence, execute) => {
        await fence(lease);
        await execute(write);
      });
      assert.deepEqual(await column("SELECT n FROM item"), ["1"]);
    }

    // Returns the error of a fence, after which the program writes on and commits.
    async function refusal(before = first, meanwhile = () => {}) {
      let refusal;
      const work = async (fence, execute) => {
        await execute(before);
        await meanwhile();
        await fence(lease).catch((error) => (refusal = error));
        for (const statement of [write, write]) await execute(statement).catch(() => {});
      };
      await library.transaction(work).catch(() => {});
      assert.deepEqual(await column("SELECT n FROM item"), []);
      return refusal;
    }

    test("the token is recorded exactly", async () => {
      await record(lease.token - 1n);
      await fencedWrite();
      assert(lease.token > 1n << 60n);
      assert.deepEqual(await column("SELECT token FROM holdfast_fence"), [String(lease.token)]);
    });

    test("nothing commits after a stale token", async () => {
      await record(lease.token + 1n);
      assert.match(String(await refusal()), new RegExp(`StaleError.* has seen ${lease.token + 1n}`));
      await assert.rejects(fencedWrite(), holdfast.StaleError);
      await admin.query("DELETE FROM holdfast_fence");
      await fencedWrite(); // The pool's connection is usable again.
    });

    test("nothing commits after a lease has ended", async () => {
      await lease.release();
      assert.equal((await refusal()).code, "released");
      assert.deepEqual(await column("SELECT token FROM holdfast_fence"), []);
      await record(lease.token + 1n);
      assert.equal((await refusal()).code, "stale");
    });

    test("nothing commits without the table", async (t) => {
      await admin.query("DROP TABLE holdfast_fence");
      t.after(() => admin.query(holdfast.fenceSchema(dialect)));
      assert.match(String(await refusal()), /fenceSchema/);
    });

    test("a call outside a transaction is refused", async () => {
      await assert.rejects(library.outside(lease), /not in a transaction/);
      assert.deepEqual(await column("SELECT token FROM holdfast_fence"), []);
      await fencedWrite();
    });

    test("prepared statements do not pile up", async () => {
      const count = await library.transaction(async (fence, execute) => {
        for (let i = 0; i < 10; i++) await holdfast.withLock("many", fence);
        return countPrepared(execute);
      });
      assert(count < 10, `${count} statements are prepared after 10 leases`);
    });

    test("a lease that ends during the wait for its row is refused", { timeout: 30_000 }, async (t) => {
      await other.query("BEGIN");
      await record(0, other);
      const refused = refusal();
      try {
        while ((await column(waiters)).length === 0) await setTimeout(10, null, { signal: t.signal });
        await lease.release();
      } finally {
        await other.query("COMMIT");
      }
      assert.equal((await refused).code, "released");
    });

    test("a lease fences twice in one transaction", async () => {
      await library.transaction(async (fence, execute) => {
        await fence(lease);
        await execute(read);
        await fence(lease);
        await execute(write);
      });
      assert.deepEqual(await column(read), ["1"]);
    });

    if (dialect === "postgres") {
      test("a wait behind an open transaction ends with the remedy", async () => {
        await other.query("BEGIN");
        await lease.fence(other);
        const error = await refusal("SELECT set_config('lock_timeout', '1', true) AS value").finally(() => other.query("COMMIT"));
        assert(!(error instanceof holdfast.HoldfastError));
        assert.match(error.message, /limit idle transactions/);
        if (name !== "Sequelize") assert.match(error.stack, /limit idle transactions/); // Its stacks have no message.
      });

      test("only the fence gets a timeout", async (t) => {
        await admin.query("ALTER TABLE holdfast_fence ADD seen text DEFAULT current_setting('lock_timeout')");
        t.after(() => admin.query("ALTER TABLE holdfast_fence DROP seen"));
        await library.transaction(async (fence, execute) => {
          await fence(lease);
          await execute("UPDATE holdfast_fence SET seen = concat(seen, ' ', current_setting('lock_timeout'))");
        });
        assert.deepEqual(await column("SELECT seen FROM holdfast_fence"), ["50001ms 0"]);
      });
    }

    if (dialect === "mysql") {
      test("leading fences leave no snapshot", async () => {
        const work = async (inner, fence, execute) => {
          for (const each of [lease, inner, lease]) await fence(each);
          await admin.query(write);
          await execute("SELECT COUNT(*) FROM item INTO @seen");
          await execute("UPDATE item SET n = @seen");
        };
        await holdfast.withLock(["new", "newer"], (inner) => library.transaction(work.bind(null, inner)));
        assert.deepEqual(await column("SELECT n FROM item"), ["1"]);
      });

      test("a late fence is refused", async () => {
        for (const before of [write, read]) assert.match(String(await refusal(before)), /follows another statement/);
        const overtake = async () => {
          await lease.release();
          await holdfast.withLock("k", commit);
        };
        assert.equal((await refusal(read, overtake)).code, "stale");
      });
    }
  });
}
