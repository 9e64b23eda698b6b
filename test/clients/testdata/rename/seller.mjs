// Sells items with the code of docs/guides/rename.md; see rename_sellers_soak_test.go.
import { createInterface } from "node:readline";
import { LostError, withLock } from "holdfast";
import { fenceBoth, takeItem, withBoth } from "./page.mjs";

const [step, url] = [Number(process.argv[2]), process.env.DATA_URL];
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
// No renewal tells a paused seller that the test has expired its locks.
const locks = { withLock: (name, work) => withLock(name, work, { ttlMs: 3_600_000 }) };
const db = await connect();

function pause() {
  console.log("paused");
  return input.next();
}

async function connect() {
  if (url.startsWith("mysql")) return (await import("mysql2/promise")).createConnection(url.split("?")[0]);
  if (url.startsWith("postgres")) {
    const client = new (await import("pg")).Client(url);
    await client.connect();
    return client;
  }
  const client = new (await import("ioredis")).Redis(url);
  await client.ping();
  const send = client.sendCommand.bind(client);
  client.sendCommand = async (command) => {
    if (command.args.includes("SET")) await pause();
    return send(command);
  };
  return client;
}

async function transact(old, renamed, statement) {
  await db.query("BEGIN");
  try {
    await fenceBoth((sql) => db.query(sql), old, renamed);
    const result = await db.query(statement);
    await db.query("COMMIT");
    return result.rows ?? result[0];
  } catch (error) {
    await db.query("ROLLBACK");
    throw error;
  }
}

async function take(old, renamed) {
  if (url.startsWith("redis")) return takeItem(db, "stock:7", ...(step === 2 ? [renamed, old] : [old, renamed]));
  const [{ stock }] = await transact(old, renamed, "SELECT stock FROM item");
  if (stock <= 0) return false;
  await pause();
  await transact(old, renamed, `UPDATE item SET stock = ${stock - 1}`);
  return true;
}

async function sell() {
  let outcome = "refused";
  const work = async (old, renamed) => {
    outcome = (await take(old, renamed)) ? "sold" : "sold out";
  };
  try {
    if (step === 1 || step === 2) await withBoth(locks, "item:7", work);
    else await locks.withLock(step === 0 ? "item:7" : "lock:item:7", (lease) => work(lease, lease));
  } catch (error) {
    if (!(error instanceof LostError)) throw error;
  }
  return outcome;
}

while (!(await input.next()).done) console.log(await sell());
process.exit();
