// Carries out the steps of the scenarios. ../actor/actor.go describes the protocol.

const { EventEmitter, on, once } = require("node:events");
const fs = require("node:fs");
const readline = require("node:readline");

const holdfast = require("../../../clients/node");

const classes = { held: holdfast.HeldError, lost: holdfast.LostError, not_due: holdfast.NotDueError };
const milliseconds = { ttl: "ttlMs", wait: "waitMs", max_hold: "maxHoldMs", every: "everyMs" };
const url = process.env.HOLDFAST_STORE;
const locks = process.env.HOLDFAST_AGENT ? holdfast : holdfast.connect(url);
const orders = new EventEmitter().setMaxListeners(0); // by the ID of their call

class WorkError extends Error {
  name = "WorkError";
}

const reply = (...words) => fs.writeSync(1, `${words.join(" ")}\n`);

async function describe(action, otherwise) {
  try {
    return (await action()) ?? otherwise;
  } catch (error) {
    const label = Object.keys(classes).find((name) => error instanceof classes[name] && name !== error.code);
    const code = error instanceof holdfast.HoldfastError ? error.code : error.name;
    return `${label ?? ""} ${code}: ${JSON.stringify(error.message)}`;
  }
}

function parseOption(word) {
  const [key, value] = word.split("=");
  if (key in milliseconds) return [milliseconds[key], value * 1000];
  if (value === undefined) return [key, true];
  return [key, /^\d+$/.test(value) ? Number(value) : value.replaceAll("_", " ")];
}

function call(verb, name, words, work) {
  const { limit, value, schedule, everyMs, release_at_exit, ...options } = Object.fromEntries(words.map(parseOption));
  const client = release_at_exit ? holdfast.connect(url, { releaseAtExit: true }) : locks;
  const [method, ...args] = {
    lock: ["withLock"],
    read: ["withReadLock"],
    write: ["withWriteLock"],
    permit: ["withSemaphore", limit],
    elect: ["withElection", value],
    tick: ["withTick", schedule],
    once: ["withOnce", everyMs],
    adopt: ["withAdopted"],
  }[verb];
  return client[method](name.includes(",") ? name.split(",") : name, ...args, work, options);
}

async function leader(name) {
  const found = await locks.leader(name);
  return found ? `leader ${found.value} ${found.token}` : "nobody";
}

function hold(id, verb, name, options) {
  const mine = on(orders, id);
  return call(verb, name, options, async (lease) => {
    reply(id, "granted", name.includes(",") ? lease.tokens.get(name.split(",")[0]) : lease.token, lease.attempt);
    for await (const [order] of mine) {
      switch (order) {
        case "check":
          reply(id, await describe(lease.check, "valid"));
          break;
        case "await":
          if (!lease.signal.aborted) await once(lease.signal, "abort");
          reply(id, await describe(() => lease.signal.throwIfAborted()));
          break;
        case "detach":
          reply(id, await describe(async () => `detached ${await lease.detach()}`));
          break;
        case "again":
          reply(id, await describe(() => call(verb, name, options, () => "ok")));
          break;
        case "fail":
          throw new WorkError("a message that may have secrets");
        case "interrupt":
          return lease.markInterrupted();
        default:
          return;
      }
    }
  });
}

reply("ready", process.pid);
const input = readline.createInterface({ input: process.stdin });
input.on("close", () => process.exit());
input.on("line", async (line) => {
  const [id, verb, name, ...options] = line.split(" ");
  if (verb === "exit") process.exit();
  if (orders.emit(id, verb)) return;
  reply(id, await describe(() => (verb === "leader" ? leader(name) : hold(id, verb, name, options)), "ok"));
});
