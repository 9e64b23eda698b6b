// What a call asks for, and how that becomes a request.

import { countFrom, invalid, nameFrom, plain } from "./arguments";
import { parseOptions } from "./options";
import type { Kind, Spec } from "./protocol";
import type { Source } from "./source";
import { warnOnce } from "./warnings";

/** The arguments of a call, apart from its options. They have not been checked. */
export interface Target {
  source: () => Source;
  name: unknown;
  kind: Kind;
  fields?: { limit?: unknown; value?: unknown; schedule?: unknown };
}

export interface Wish {
  spec: Spec;
  /** Set if the call was given a list. Each of these takes the place of the spec's name. */
  names?: string[];
  signal?: AbortSignal;
}

const commonOptions = ["ttlMs", "waitMs", "maxHoldMs", "signal"];
const kindsOptions: Partial<Record<Kind, string[]>> = { mutex: ["fair"], permit: ["permits"], once: ["attempts"] };
const kindsWithLists: Kind[] = ["mutex", "read", "write"];

const fieldReaders: Record<string, (given: unknown) => unknown> = {
  limit: (given) => countFrom("limit", given),
  value: valueFrom,
  schedule: scheduleFrom,
};

/** Checks all arguments. Later options replace earlier ones. */
export function wishOf({ name, kind, fields = {} }: Target, optionLists: unknown[]): Wish {
  const names = Array.isArray(name) && kindsWithLists.includes(kind) ? Array.from(name, nameFrom) : undefined;
  if (names?.length === 0) throw invalid("the list of names must have at least one");
  const spec: Spec & { signal?: AbortSignal } = { name: names?.[0] ?? nameFrom(name), kind };
  for (const [field, given] of Object.entries(fields)) spec[field] = fieldReaders[field](given);
  const fixed = Object.keys(spec);
  const known = [...commonOptions, ...(kindsOptions[kind] ?? [])];
  for (const options of optionLists) Object.assign(spec, parseOptions(options, known, fixed));
  const { signal, ...rest } = spec;
  return { spec: rest, names, signal };
}

function valueFrom(given: unknown): string | undefined {
  const value = plain(given) ?? undefined;
  if (value === undefined || typeof value === "string") return value;
  if (typeof value !== "function" && typeof value !== "symbol") throw invalid("an election's value must be a string, such as the leader's address");
  warnOnce("an election's value is ignored, because it is no string");
  return undefined;
}

function scheduleFrom(given: unknown): string {
  const schedule = plain(given);
  if (typeof schedule !== "string") throw invalid('the schedule must be a cron expression, such as "0 3 * * *"');
  return schedule;
}
