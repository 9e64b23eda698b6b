// Turns the options of a call into the fields of its request.

import { countFrom, flagFrom, invalid, optionsFrom, signalFrom } from "./arguments";
import type { Spec } from "./protocol";

/** A field that is present but undefined selects the default. */
export type Settings = Partial<Spec> & { signal?: AbortSignal };

interface Option {
  field: string;
  read(option: string, value: unknown): unknown;
}

const options: Record<string, Option> = {
  ttlMs: { field: "ttl", read: milliseconds(1, 3_600_000) },
  waitMs: { field: "wait", read: milliseconds(0, 1e12) },
  maxHoldMs: { field: "max_hold", read: milliseconds(100, 1e12) },
  progressTimeoutMs: { field: "progress_timeout", read: milliseconds(100, 1e12) },
  signal: { field: "signal", read: (_, value) => signalFrom(value) },
  fair: { field: "fair", read: flagFrom },
  permits: { field: "permits", read: countFrom },
  attempts: { field: "attempts", read: countFrom },
};

/** known has the call's options. One that is null selects the default. */
export function parseOptions(given: unknown, known: string[]): Settings {
  if (typeof given === "function") throw new TypeError("the options are a function; to run a function under a lock, call withLock(name, fn, options)");
  const values = optionsFrom(given as Record<string, unknown> | undefined, known);
  const settings: Record<string, unknown> = {};
  for (const option of known) {
    const value = values[option];
    if (value === undefined) continue;
    settings[options[option].field] = value === null ? undefined : options[option].read(option, value);
  }
  return settings;
}

/** Returns a function that checks an option in milliseconds, and converts it to seconds. */
export function milliseconds(min: number, max: number): (option: string, ms: unknown) => number {
  return (option, ms) => {
    if (typeof ms === "number" && ms >= min && ms <= max) return ms / 1000;
    throw invalid(`${option} must be a number from ${min} to ${max}; leave it out for the default`);
  };
}
