// Turns the options of a call into the fields of its request.

import { HoldfastError } from "./errors";
import type { Options } from "./types";
import { warnOnce } from "./warnings";

export const usage = "pass an ordinary or async function, and any options after it, as in { waitMs: 10_000 }";

// The agent's own messages about these ranges speak of seconds.
const durations = [
  { option: "ttl", field: "ttl", minMs: 1, maxMs: 3_600_000 },
  { option: "wait", field: "wait", minMs: 0, maxMs: 1e12 },
  { option: "maxHold", field: "max_hold", minMs: 100, maxMs: 1e12 },
];

/** Unknown options are passed on, and the agent refuses them. */
export function parseOptions(given: Options = {}): { fields: Record<string, unknown>; signal?: AbortSignal } {
  if (typeof given !== "object") throw new TypeError(usage);
  const { signal, ...rest } = given;
  const fields: Record<string, unknown> = rest;
  for (const [key, value] of Object.entries(fields)) {
    // JSON would turn such a number into null, which selects the default.
    if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${key} is ${value}; leave it out for the default`);
  }
  for (const { option, field, minMs, maxMs } of durations) {
    const [seconds, ms] = [fields[option] ?? undefined, fields[`${option}Ms`] ?? undefined];
    fields[option] = fields[`${option}Ms`] = undefined;
    if (ms === undefined) {
      if (looksLikeMilliseconds(seconds)) warnOnce(`${option} is in seconds, but ${seconds} looks like milliseconds; use ${option}Ms`);
      fields[field] ??= seconds;
    } else if (seconds !== undefined) {
      throw new TypeError(`both ${option} and ${option}Ms are given; use one`);
    } else if (typeof ms !== "number" || ms < minMs || ms > maxMs) {
      throw new HoldfastError(`${option}Ms must be a number from ${minMs} to ${maxMs}; leave it out for the default`, "invalid");
    } else {
      fields[field] = ms / 1000;
    }
  }
  return { fields, signal };
}

// Long times in seconds are usually whole minutes, such as 1800, and seldom as round as 3000.
function looksLikeMilliseconds(value: unknown): value is number {
  return typeof value === "number" && value >= 500 && (value % 60 !== 0 || value % 500 === 0);
}
