// Locks, fences and runs statements for a test; see fencer_soak_test.go.

import { createServer } from "node:net";
import { createInterface } from "node:readline";

import mysql from "mysql2/promise";
import pg from "pg";

const holdfast = await import(`${process.env.ROOT}/clients/node/dist/index.js`);
const url = process.env.DATABASE_URL;
const kinds = { lock: "lock", "write-lock": "writeLock", "read-lock": "readLock" };

async function perform(line, db, leases) {
  const [verb, name] = line.split(" ");
  if (verb === "unlock") return leases.get(name).release();
  if (verb === "detach") return leases.get(name).detach();
  if (verb === "fence") return leases.get(name).fence(db);
  if (verb === "adopt" || verb in kinds) {
    const lease = await (verb === "adopt" ? holdfast.adopt(name) : holdfast[kinds[verb]](name).acquire());
    leases.set(lease.name, lease);
    return "";
  }
  const result = await db.query(line);
  return verb === "SELECT" ? Object.values((result.rows ?? result[0])[0])[0] : "";
}

const server = createServer(async (socket) => {
  const db = url.startsWith("mysql") ? await mysql.createConnection(url) : new pg.Client(url);
  await db.connect();
  const leases = new Map();
  for await (const line of createInterface(socket)) {
    socket.write(await perform(line, db, leases).then((value) => `ok ${value ?? ""}\n`, (error) => `error ${error}\n`));
  }
  await db.end();
});
server.listen(0, "127.0.0.1", () => console.log(`127.0.0.1:${server.address().port}`));
