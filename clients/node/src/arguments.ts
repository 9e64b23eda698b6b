// Checks the arguments of calls.

import { HoldfastError } from "./errors";
import { warnOnce } from "./warnings";

export function invalid(message: string, cause?: unknown): HoldfastError {
  return new HoldfastError(message, "invalid", cause ? { cause } : undefined);
}

/** Returns what JSON makes of an object, such as the string of a database's ID. */
export function plain(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  try {
    return JSON.parse(JSON.stringify(value));
  } catch {
    return value;
  }
}

export function nameFrom(given: unknown): string {
  const name = plain(given);
  if (typeof name !== "string") throw invalid(`a name must be a string, and this one is ${typeOf(given)}`);
  if (name.isWellFormed()) return name;
  warnOnce("a name has half of a surrogate pair, which counts as U+FFFD; do not cut a name inside a character");
  return Buffer.from(name).toString();
}

export function countFrom(label: string, given: unknown): number {
  const count = plain(given);
  if (!Number.isSafeInteger(count) || (count as number) < 1) throw invalid(`${label} must be a whole number of at least 1`);
  return count as number;
}

export function flagFrom(option: string, given: unknown): boolean {
  const flag = plain(given);
  if (typeof flag !== "boolean") throw invalid(`${option} must be true or false`);
  return flag;
}

export function signalFrom(given: unknown): AbortSignal | undefined {
  const signal = (given ?? undefined) as AbortSignal | undefined;
  // A test's environment may have its own class.
  if (signal === undefined || typeof signal.throwIfAborted === "function") return signal;
  throw new TypeError("signal must be an AbortSignal, such as controller.signal");
}

/** Returns a call's options, which must be an object with only the known keys. An AbortController is one. */
export function optionsFrom<T extends object>(given: T | undefined, known: (keyof T & string)[]): Partial<T> {
  if (given === undefined || given === null) return {};
  const isOptions = typeof given === "object" && (["Object", "Module"].includes(classOf(given)) || known.some((key) => key in given));
  if (!isOptions) throw new TypeError(`the options are ${typeOf(given)}; pass a plain object with some of ${known.join(", ")}`);
  for (const [key, value] of Object.entries(given)) {
    if (value !== undefined && !(known as string[]).includes(key)) throw invalid(`unknown option ${JSON.stringify(key)}; this call has ${known.join(", ")}`);
  }
  return given;
}

/** Describes a value without showing it, because it may be a secret. */
export function typeOf(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  const type = typeof value === "object" ? classOf(value) : typeof value;
  return `${/^[AEIO]/.test(type) ? "an" : "a"} ${type}`;
}

function classOf(value: object): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
