// What a call asks for, and how that becomes a request.

import { countFrom, invalid, nameFrom, plain, typeOf } from "./arguments";
import { parseOptions } from "./options";
import type { Kind, Spec } from "./protocol";
import type { Source } from "./source";
import { NamedTick } from "./tick";

/** What all calls of a client share. */
export interface Scope {
  source: () => Source;
  releaseAtExit?: boolean;
}

/** The arguments of a call, apart from its options. They have not been checked. */
export interface Target extends Scope {
  name: unknown;
  kind: Kind;
  fields?: { limit?: unknown; value?: unknown; schedule?: unknown; every?: unknown };
}

export interface Adoption extends Scope {
  handle: unknown;
}

export interface Wish {
  spec: Spec;
  /** Set if the call was given a list. Each of these takes the place of the spec's name. */
  names?: string[];
  signal?: AbortSignal;
  handle?: string;
}

const longestPeriodMs = 366 * 86_400_000;
const commonOptions = ["ttlMs", "waitMs", "maxHoldMs", "signal"];
const kindsOptions: Partial<Record<Kind, string[]>> = { mutex: ["fair"], permit: ["permits"], election: ["progressTimeoutMs"], once: ["attempts"] };
const kindsWithLists: Kind[] = ["mutex", "read", "write"];

const fieldReaders: Record<string, (given: unknown) => unknown> = {
  limit: (given) => countFrom("limit", given),
  value: valueFrom,
  schedule: scheduleFrom,
  every: periodFrom,
};

/** Checks all arguments. Later options replace earlier ones. */
export function wishOf(target: Target | Adoption, optionLists: unknown[]): Wish {
  if ("handle" in target) return adoptionOf(target.handle, optionLists[0]);
  const { name, kind, fields = {} } = target;
  const names = Array.isArray(name) && kindsWithLists.includes(kind) ? Array.from(name, nameFrom) : undefined;
  if (names?.length === 0) throw invalid("the list of names must have at least one");
  const spec: Spec & { signal?: AbortSignal } = { name: names?.[0] ?? nameFrom(name), kind };
  if (fields.schedule instanceof NamedTick) Object.assign(spec, fields.schedule.fields);
  else for (const [field, given] of Object.entries(fields)) spec[field] = fieldReaders[field](given);
  const known = [...commonOptions, ...(kindsOptions[kind] ?? [])];
  for (const options of optionLists) Object.assign(spec, parseOptions(options, known));
  const { signal, ...rest } = spec;
  return { spec: rest, names, signal };
}

function adoptionOf(handle: unknown, options: unknown): Wish {
  if (typeof handle !== "string") throw invalid(`the handle is ${typeOf(handle)}; pass the string that await lease.detach() returns`);
  const { signal, ...settings } = parseOptions(options, ["ttlMs", "maxHoldMs", "signal"]);
  return { spec: { ...settings, name: "", kind: "mutex" }, signal, handle };
}

function valueFrom(given: unknown): string | undefined {
  const value = plain(given) ?? undefined;
  if (value === undefined || typeof value === "string") return value;
  throw invalid("an election's value must be a string, such as the leader's address");
}

function scheduleFrom(given: unknown): string {
  const schedule = plain(given);
  if (typeof schedule !== "string") throw invalid('the schedule must be a cron expression, such as "0 3 * * *"');
  return schedule;
}

function periodFrom(ms: unknown): number {
  const inRange = typeof ms === "number" && ms >= 1000 && ms <= longestPeriodMs;
  if (!inRange) throw invalid("everyMs must be a number of milliseconds, from 1000 up to 366 days");
  // An hour in seconds is 3600, and 30 days are 2,592,000. Few mean 3.6 s or 43.2 minutes.
  const minutesInSeconds = ms % 60 === 0 && ms % 500 !== 0;
  const daysInSeconds = ms % 86_400 === 0 && ms % 60_000 !== 0;
  if (minutesInSeconds || daysInSeconds) {
    throw invalid(`everyMs is in milliseconds, but ${ms} looks like seconds; pass ${ms * 1000}, or ${ms + 1} if you mean ${ms / 1000} s`);
  }
  return ms / 1000;
}
