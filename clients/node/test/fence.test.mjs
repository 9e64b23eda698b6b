// These tests need the command on the PATH, and the URL of an empty PostgreSQL or MySQL database in
// DATABASE_URL. test/clients runs them.

import assert from "node:assert/strict";
import { after, test } from "node:test";

import mysql from "mysql2/promise";
import pg from "pg";

import * as holdfast from "../dist/index.js";

const uri = process.env.DATABASE_URL;
const dialect = uri.startsWith("mysql") ? "mysql" : "postgres";

// These settings would round a large token, and hide the first column.
pg.types.setTypeParser(20, Number);
const pool = dialect === "mysql" ? mysql.createPool({ uri, nestTables: true, namedPlaceholders: true }) : new pg.Pool({ connectionString: uri });
const db = await (pool.getConnection?.() ?? pool.connect());
const store = holdfast.testStore();
after(() => (db.release(), Promise.all([pool.end(), store.close()])));
await db.query(holdfast.fenceSchema(dialect));

async function fenced(lease, options, connection = db) {
  await db.query("BEGIN");
  await lease.fence(connection, options).finally(() => db.query("COMMIT"));
}

async function count(where) {
  const result = await db.query(`SELECT 1 FROM holdfast_fence WHERE ${where}`);
  return (result.rows ?? result[0]).length;
}

const ended = (lease) => lease;

test("nothing commits after a stale token, and an equal one passes", async () => {
  const name = "it's ä \\ ? $1 $& 😀";
  const first = await holdfast.withLock(name, ended);
  await holdfast.withLock(name, async (second) => {
    await fenced(second);
    await fenced(second);
  });
  await db.query("BEGIN");
  await db.query("INSERT INTO holdfast_fence (name, token) VALUES ('undone', 1)");
  await assert.rejects(first.fence(db), { name: "StaleError", code: "stale" });
  await assert.rejects(db.query("INSERT INTO holdfast_fence (name, token) VALUES ('undone', 2)"), /aborted|READ ONLY/);
  await db.query("COMMIT");
  assert.equal(await count("name = 'undone'"), 0);
});

test("readers exclude earlier writers, but not each other", async () => {
  const writer = await holdfast.withWriteLock("rw", ended);
  const [reader, laterReader] = [await holdfast.readLock("rw").acquire(), await holdfast.readLock("rw").acquire()];
  for (const lease of [laterReader, reader]) {
    await fenced(lease);
    await lease.release();
  }
  await assert.rejects(fenced(writer), holdfast.StaleError);
  await holdfast.withWriteLock("rw", fenced);
  await assert.rejects(fenced(laterReader), holdfast.StaleError);
});

test("a lease that has ended is refused", async () => {
  await assert.rejects(fenced(await holdfast.withLock("ended", ended)), { name: "LostError", code: "released" });
  assert.equal(await count("name = 'ended'"), 0);
});

test("a block whose lease is lost and stale ends with StaleError, which is a LostError", async () => {
  await db.query(`INSERT INTO holdfast_fence (name, token) VALUES ('overtaken', ${Number.MAX_SAFE_INTEGER})`);
  const block = holdfast.withLock("overtaken", async (lease) => {
    await store.lose("overtaken");
    await fenced(lease);
  });
  await assert.rejects(block, holdfast.StaleError);
  await assert.rejects(block, holdfast.LostError);
});

test("with a function, nothing commits after any failed fence", async () => {
  const run = (statement) => db.query(statement);
  await holdfast.withLock("function", async (lease) => {
    await fenced(lease, undefined, run);
    for (const options of [{ table: "missing" }, { table: "a; b" }, { tabel: "a" }]) {
      await db.query("BEGIN");
      await assert.rejects(lease.fence(run, options), /table/);
      await assert.rejects(db.query("INSERT INTO holdfast_fence (name, token) VALUES ('undone', 1)"));
      await db.query("COMMIT");
    }
  });
  assert.equal(await count("name IN ('function', 'undone')"), 1);
});

test("a token beyond 2^53 is read exactly", async () => {
  const newest = (1n << 55n) + 1n;
  await db.query(`INSERT INTO holdfast_fence (name, token) VALUES ('epoch', ${newest})`);
  await assert.rejects(holdfast.withLock("epoch", fenced), new RegExp(`seen ${newest}; .* epoch 4`));
});

test("several names are all fenced", async () => {
  await db.query(`INSERT INTO holdfast_fence (name, token) VALUES ('m2', ${Number.MAX_SAFE_INTEGER})`);
  await assert.rejects(holdfast.withLock(["m1", "m2"], fenced), /"m2".*empty it in a test/);
  assert.equal(await count("name = 'm1'"), 0);
});

test("a call that could not protect anything is refused", async () => {
  const lease = await holdfast.acquire("refused");
  await assert.rejects(lease.fence(db), /not in a transaction/);
  await assert.rejects(lease.fence((statement) => pool.query(statement)), /not in a transaction/);
  await assert.rejects(lease.fence(() => {}), /return the rows/);
  await assert.rejects(lease.fence(pool), /for a pool/);
  await assert.rejects(fenced(lease, { table: "missing" }), /fenceSchema/);
  await assert.rejects(fenced(lease, { table: "a; b" }), /not a table name/);
  await assert.rejects(fenced(lease, "other"), TypeError);
  await assert.rejects(holdfast.withSemaphore("sem", 2, fenced), /semaphore/);
  assert.equal(await count("name = 'refused'"), 0);
});

test("a table that would let stale tokens pass is refused", async () => {
  const lease = await holdfast.acquire("k");
  await db.query(holdfast.fenceSchema(dialect, "keyless").replace("PRIMARY KEY", ""));
  await assert.rejects(fenced(lease, { table: "keyless" }), /fenceSchema/);
  if (dialect === "mysql") {
    await db.query(holdfast.fenceSchema(dialect, "plain").replace("InnoDB", "MyISAM").replace("1024", "200"));
    await assert.rejects(fenced(lease, { table: "plain" }), /InnoDB/);
    await db.query("SET sql_mode = ANSI");
    await assert.rejects(fenced(lease, { table: "plain" }), /InnoDB/);
    await db.query("SET sql_mode = DEFAULT");
  } else {
    await db.query(`CREATE SCHEMA other; ${holdfast.fenceSchema(dialect, "other.twin")} ${holdfast.fenceSchema(dialect, "twin")}`);
    await assert.rejects(fenced(lease, { table: "twin" }), /another schema/);
    await fenced(lease, { table: "other.twin" });
  }
});

test("a function that gives each statement a transaction records nothing", async () => {
  async function run(statement) {
    await db.query("BEGIN");
    return db.query(statement).finally(() => db.query("COMMIT"));
  }
  await assert.rejects(holdfast.withLock("apart", (lease) => lease.fence(run)), /not in a transaction/);
  assert.equal(await count("name = 'apart'"), 0);
});

if (dialect === "postgres") {
  test("a function's table is examined at every fence", async (t) => {
    const run = (statement) => db.query(statement);
    await holdfast.withLock("again", async (lease) => {
      await fenced(lease, undefined, run);
      await db.query(`CREATE SCHEMA "a:b"; CREATE TABLE "a:b".holdfast_fence ()`);
      t.after(() => db.query('ROLLBACK; DROP SCHEMA "a:b" CASCADE'));
      await assert.rejects(fenced(lease, undefined, run), /another schema, "a:b"/);
    });
  });

  test("a transaction whose reads go to another session is fenced", async () => {
    const split = (statement) => (statement.startsWith("SELECT") ? pool : db).query(statement);
    await holdfast.withLock("split", (lease) => fenced(lease, undefined, split));
    assert.equal(await count("name = 'split'"), 1);
  });

  test("a clock that stands still is no proof of a transaction", async () => {
    const frozen = (statement) => db.query(statement.replace(/clock_timestamp\(\)|CURRENT_TIMESTAMP/g, "to_timestamp(1)"));
    await holdfast.withLock("frozen", async (lease) => {
      await assert.rejects(lease.fence(frozen), /not in a transaction/);
      assert.equal(await count("name = 'frozen'"), 0);
      await fenced(lease, undefined, frozen);
    });
    assert.equal(await count("name = 'frozen'"), 1);
  });
}

if (dialect === "mysql") {
  const elsewhere = async (lease) => {
    const other = await pool.getConnection();
    await other.query("BEGIN");
    await lease.fence(other);
    await other.query("COMMIT");
    other.release();
  };

  const late = { code: "invalid", message: /follows another statement/ };

  async function inLenientSession(work) {
    await db.query("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
    try {
      await work();
    } finally {
      await db.query("ROLLBACK");
      await db.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
    }
  }

  test("a lease may repeat its fence only in one transaction", async (t) => {
    t.after(() => db.query("ROLLBACK"));
    await holdfast.withLock(["twice", "again"], async (lease) => {
      await db.query("BEGIN");
      await lease.fence(db);
      await count("true");
      await lease.fence(db);
      await db.query("COMMIT AND CHAIN");
      await count("true");
      await assert.rejects(lease.fence(db), late);
    });
  });

  test("a repeated fence is refused if another holder has written meanwhile", async (t) => {
    t.after(() => db.query("ROLLBACK"));
    await db.query("BEGIN");
    await holdfast.withLock("freed", async (lease) => {
      await db.query("SAVEPOINT own");
      await lease.fence(db);
      await db.query("ROLLBACK TO own");
      await count("true");
      await pool.query("INSERT INTO holdfast_fence (name, token) VALUES ('freed', 1)");
      await assert.rejects(lease.fence(db), { code: "old_snapshot" });
    });
  });

  test("concurrent fences in one transaction are not late", async () => {
    const leases = await Promise.all(["c1", "c2", "c3"].map((name) => holdfast.acquire(name)));
    await db.query("BEGIN");
    await Promise.all(leases.map((lease) => lease.fence(db)));
    await db.query("COMMIT");
    assert.equal(await count("name IN ('c1', 'c2', 'c3')"), 3);
  });

  for (const mode of ["ANSI", "DEFAULT"]) {
    test(`leading fences leave no snapshot in the SQL mode ${mode}`, async (t) => {
      t.after(() => db.query("ROLLBACK"));
      await db.query(`SET sql_mode = ${mode}`);
      await db.query("BEGIN");
      for (const name of ["first", "second", "third"]) await holdfast.withLock(name, (lease) => lease.fence((sql) => db.query(sql)));
      await holdfast.withLock(mode, elsewhere);
      assert.equal(await count(`name = '${mode}'`), 1);
    });
  }

  test("a read after a fence is noticed, also if a pool has reset the session's counters", async () => {
    for (const reads of [1, 2, 3, 4]) {
      for (const reset of [false, true]) {
        await db.reset();
        await db.query("BEGIN");
        await holdfast.withLock("outer", (lease) => lease.fence(db));
        if (reset) await db.reset().then(() => db.query("BEGIN"));
        for (let i = 0; i < reads; i++) await count("true");
        await holdfast.withLock("inner", elsewhere);
        await assert.rejects(holdfast.withLock("inner", (lease) => lease.fence(db)), late);
      }
    }
    await db.query("ROLLBACK");
  });

  test("an adopter's snapshot is outdated by the holder before it, and not by its own write", () => inLenientSession(async () => {
    const first = await holdfast.acquire("adopted");
    const readAndWrite = async (lease) => {
      await db.query("ROLLBACK");
      await db.query("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
      await db.query("BEGIN");
      await count("true");
      await elsewhere(lease);
    };
    await readAndWrite(first);
    await holdfast.withAdopted(await first.detach(), async (lease) => {
      await assert.rejects(lease.fence(db), { code: "old_snapshot" });
      await readAndWrite(lease);
      await lease.fence(db);
    });
  }));

  test("a function that cannot set a savepoint needs a session without snapshots", async () => {
    const asPrepared = (sql) => (sql.includes("SAVEPOINT") ? Promise.reject(Object.assign(new Error(), { errno: 1295 })) : db.query(sql));
    const fence = () => holdfast.withLock("prepared", (lease) => fenced(lease, undefined, asPrepared));
    await assert.rejects(fence(), { code: "invalid", message: /cannot prepare a savepoint/ });
    await inLenientSession(fence);
    assert.equal(await count("name = 'prepared'"), 1);
  });

  test("a function that returns one row is refused", async () => {
    const firstRow = async (sql) => (await db.query({ sql, nestTables: false }))[0][0];
    await assert.rejects(holdfast.withLock("one row", (lease) => fenced(lease, undefined, firstRow)), /return all rows/);
  });

  test("a refusal of savepoints is explained, and a deadlock keeps the driver's error", async () => {
    const failing = (errno) => (sql) => db.query(sql.startsWith("SAVEPOINT") ? `SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = ${errno}` : sql);
    await holdfast.withLock("savepoints", async (lease) => {
      await assert.rejects(fenced(lease, undefined, failing(1235)), { code: "invalid", message: /needs savepoints, but Do/ });
      await assert.rejects(fenced(lease, undefined, failing(1213)), { errno: 1213 });
    });
    await db.query("ROLLBACK");
  });

  test("only a function that leaves its statements prepared is warned of that", async (t) => {
    const warn = t.mock.method(process, "emitWarning", () => {});
    const warned = () => warn.mock.calls.some((call) => call.arguments[0].includes("max_prepared_stmt_count"));
    // Oracle's server cannot prepare a savepoint.
    await inLenientSession(() => holdfast.withLock("leak", async (lease) => {
      await db.execute("SELECT 'the program may prepare its own statements'");
      await fenced(lease, undefined, (text) => db.query(text));
      await fenced(lease, undefined, (text) => db.execute(text).finally(() => db.unprepare(text)));
      assert(!warned());
      await fenced(lease, undefined, (text) => db.execute(text));
      assert(warned());
    }));
  });

  test("a connection's table is examined once, although mysql2's pool wraps it anew each time", async (t) => {
    const single = mysql.createPool({ uri, connectionLimit: 1 });
    t.after(() => single.end());
    const examinations = [];
    for (let i = 0; i < 2; i++) {
      const lent = await single.getConnection();
      const { mock } = t.mock.method(lent, "query");
      await lent.query("BEGIN");
      await holdfast.withLock("examined", (lease) => lease.fence(lent));
      await lent.query("COMMIT");
      lent.release();
      examinations.push(mock.calls.filter((call) => call.arguments[0].sql?.startsWith("SHOW CREATE TABLE")).length);
    }
    assert.deepEqual(examinations, [1, 0]);
  });

  test("mysql2's connection with callbacks works, also without autocommit", async () => {
    await db.query("SET autocommit = 0");
    await holdfast.withLock("callbacks", (lease) => lease.fence(db.connection));
    await db.query("COMMIT");
    assert.equal(await count("name = 'callbacks'"), 1);
  });
}
