// Runs the manual's module with a clock and a fate that the test controls. Each run adds a line to a file.

import { appendFileSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { NestFactory } from "@nestjs/core";

import { AppModule } from "./app.mjs";

const skewed = (now => () => now() + Number(process.env.SKEW) * 1000)(Date.now);
globalThis.Date = class extends Date {
  static now = skewed;
  constructor(...args) {
    super(...(args.length > 0 ? args : [skewed()]));
  }
};

async function run(job, lease) {
  const tick = lease.tick.getTime() / 1000;
  for (const fate of ["SIGKILL", "SIGTERM"]) {
    if (job !== "poll" || !existsSync(fate)) continue;
    rmSync(fate);
    writeFileSync(`${fate}.victim`, `${tick} ${process.pid}\n`);
    process.kill(process.pid, fate);
  }
  await sleep(100);
  appendFileSync("runs", `${job} ${tick} ${process.pid}\n`);
}

globalThis.sendReport = (lease) => run("report", lease);
globalThis.pollFeed = (lease) => run("poll", lease);
(await NestFactory.createApplicationContext(AppModule)).enableShutdownHooks();
console.log("started");
