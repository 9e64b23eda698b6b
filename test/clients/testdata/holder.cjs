// Holds the locks that a test asks for. ../holder/main.go describes the protocol.

const readline = require("node:readline");

const holdfast = require(`${process.env.ROOT}/clients/node`);

const report = (...words) => console.log(words.join(" "));
const unlock = new Map();

async function hold(id, name) {
  try {
    await holdfast.withLock(name, async (lease) => {
      await new Promise((resolve) => {
        unlock.set(id, resolve);
        lease.signal.addEventListener("abort", resolve);
        report(id, "begin", process.hrtime.bigint());
      });
      report(id, "end", process.hrtime.bigint());
    });
    report(id, "done");
  } catch (error) {
    report(id, error instanceof holdfast.LostError ? "lost" : "failed", JSON.stringify(String(error)));
  }
}

async function main() {
  await holdfast.holders("any"); // starts the agent
  report("ready");
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [request, id, name] = line.split(" ");
    if (request === "unlock") unlock.get(id)();
    else hold(id, name);
  }
  process.exit();
}

main();
