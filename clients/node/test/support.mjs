import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

// until waits for a condition, and fails after 30 s.
export async function until(condition) {
  for (const end = Date.now() + 30_000; !(await condition()); await sleep(5)) assert.ok(Date.now() < end, `never true: ${condition}`);
}

// warningsOf hides the warnings until the test ends. Its result returns the new ones, each on a line.
export function warningsOf(t) {
  const texts = [];
  t.mock.method(process, "emitWarning", (text) => texts.push(text));
  return () => texts.splice(0).join("\n");
}

// importSource returns a new instance of a module in src, whose exports the package hides.
export async function importSource(name) {
  const { buildSync } = await import("esbuild");
  const entryPoints = [fileURLToPath(new URL(`../src/${name}.ts`, import.meta.url))];
  const [{ text }] = buildSync({ entryPoints, bundle: true, write: false, platform: "node", format: "esm" }).outputFiles;
  return import(`data:text/javascript,${encodeURIComponent(text)}#${crypto.randomUUID()}`);
}
