// Turns the options of a call into the fields of its request.

import { countFrom, flagFrom, invalid, plain, signalFrom, warnIfNoOptions, warnIgnored } from "./arguments";
import { warnOnce } from "./warnings";

/** A field that is present but undefined selects the default. */
export interface Settings {
  ttl?: number;
  wait?: number;
  max_hold?: number;
  fair?: boolean;
  permits?: number;
  attempts?: number;
  signal?: AbortSignal;
}

interface Option {
  field: keyof Settings;
  read(option: string, value: unknown): unknown;
}

const options: Record<string, Option> = {
  ttlMs: { field: "ttl", read: milliseconds(1, 3_600_000) },
  waitMs: { field: "wait", read: milliseconds(0, 1e12) },
  maxHoldMs: { field: "max_hold", read: milliseconds(100, 1e12) },
  ttl: { field: "ttl", read: seconds(0, 3600) },
  wait: { field: "wait", read: seconds(0, 1e9) },
  maxHold: { field: "max_hold", read: seconds(0.1, 1e9) },
  signal: { field: "signal", read: (_, value) => signalFrom(value) },
  fair: { field: "fair", read: flagFrom },
  permits: { field: "permits", read: countFrom },
  attempts: { field: "attempts", read: countFrom },
};

// Releases passed all options to the agent. It took its own spellings, in any case, and values that ask for nothing.
const agentSpellings = new Map(["ttl", "wait", "maxHold", "fair", "permits", "attempts"].map((option) => [options[option].field as string, option]));
const neutralValues = new Map<string, unknown>(Object.entries({ fair: false, permits: 1, attempts: 0, limit: 0, value: "", schedule: "" }));

/** known has the call's options, without those in seconds. fixed has the fields that its other arguments set. */
export function parseOptions(given: unknown, known: string[], fixed: string[]): Settings {
  if (given === undefined || given === null) return {};
  if (typeof given === "function") throw new TypeError("the options are a function; to run a function under a lock, call withLock(name, fn, options)");
  if (typeof given !== "object") throw new TypeError("the options must be an object, as in { ttlMs: 5000, waitMs: 10_000 }");
  const accepted = known.flatMap((option) => (option.endsWith("Ms") ? [option, option.slice(0, -2)] : [option]));
  const settings: Record<string, unknown> = {};
  const own = ownOptions(given, accepted);
  for (const [key, value] of Object.entries(own)) {
    if (value === undefined) continue;
    const option = accepted.includes(key) ? key : respelled(key, accepted);
    if (typeof value === "function" || typeof value === "symbol") {
      warnIgnored(key, option ? "give its value" : "no option is a callback; to learn of a loss, use lease.signal");
    } else if (!option) {
      checkUnknown(key, value, known, fixed);
    } else if (value === null) {
      settings[options[option].field] ??= undefined;
    } else {
      if ((own[`${key}Ms`] ?? null) !== null) throw new TypeError(`both ${key} and ${key}Ms are given; use one`);
      settings[options[option].field] = valueOf(option, value);
    }
  }
  return settings;
}

/** Of the inherited properties, only signal has ever counted. */
function ownOptions(given: object, accepted: string[]): Record<string, unknown> {
  warnIfNoOptions(given, accepted);
  const own = { ...given, signal: (given as Settings).signal };
  for (const option of accepted) {
    const inherited = !(option in own) && (given as Record<string, unknown>)[option] !== undefined;
    if (inherited) warnIgnored(option, "it is inherited, so pass a plain object");
  }
  return own;
}

function respelled(key: string, accepted: string[]): string | undefined {
  const option = agentSpellings.get(key.toLowerCase());
  if (!option || !accepted.includes(option)) return undefined;
  warnOnce(`write the option ${JSON.stringify(key)} as ${option}`);
  return option;
}

function checkUnknown(key: string, value: unknown, known: string[], fixed: string[]): void {
  const field = key.toLowerCase();
  if (fixed.includes(field)) return warnIgnored(key, "the call or another of its arguments sets that");
  if (neutralValues.has(field) && (value === null || value === neutralValues.get(field))) return;
  throw invalid(`unknown option ${JSON.stringify(key)}; this call has ${known.join(", ")}`);
}

function valueOf(option: string, value: unknown): unknown {
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${option} is ${value}; leave it out for the default`);
  if (value !== 0 || !["maxHold", "attempts"].includes(option)) return options[option].read(option, value);
  warnIgnored(option, "0 selects the default, so leave it out");
  return undefined;
}

/** Returns a function that checks an option in milliseconds, and converts it to seconds. */
export function milliseconds(min: number, max: number): (option: string, ms: unknown) => number {
  return (option, ms) => {
    if (typeof ms === "number" && ms >= min && ms <= max) return ms / 1000;
    throw invalid(`${option} must be a number from ${min} to ${max}; leave it out for the default`);
  };
}

function seconds(min: number, max: number): Option["read"] {
  return (option, given) => {
    const value = plain(given);
    if (typeof value !== "number" || value < min || value > max) {
      throw invalid(`${option} must be a number in seconds, from ${min} to ${max}; for milliseconds, use ${option}Ms`);
    }
    if (looksLikeMilliseconds(value)) warnOnce(`${option} is in seconds, but ${value} looks like milliseconds; use ${option}Ms`);
    return value;
  };
}

// Long times in seconds are usually whole minutes, such as 1800, and seldom as round as 3000.
function looksLikeMilliseconds(value: number): boolean {
  return value >= 500 && (value % 60 !== 0 || value % 500 === 0);
}
