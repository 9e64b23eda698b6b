// Checks the arguments of calls. Where a release has worked in spite of an argument, that gets only a warning.

import { HoldfastError } from "./errors";
import { warnOnce } from "./warnings";

export function invalid(message: string): HoldfastError {
  return new HoldfastError(message, "invalid");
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
  if (!/\p{Surrogate}/u.test(name)) return name;
  warnOnce("a name has half of a surrogate pair, which counts as U+FFFD; do not cut a name inside a character");
  return Buffer.from(name).toString();
}

/** Like nameFrom, for the calls that only read. Those have always turned a name into a string. */
export function lenientNameFrom(given: unknown): string {
  if (given === undefined || given === null || typeof given === "string") return nameFrom(given);
  const text = `${given as string}`;
  const several = Array.isArray(given) && given.length > 1;
  if (several || typeof given === "function" || text.startsWith("[object ")) return nameFrom(given);
  warnOnce(`a name should be a string, and this one is ${typeOf(given)}`);
  return nameFrom(text);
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

export function warnIgnored(option: string, reason: string): void {
  warnOnce(`the option ${JSON.stringify(option)} is ignored; ${reason}`);
}

/** Warns about options that are no ordinary object, unless they have one of the known keys. */
export function warnIfNoOptions(given: unknown, known: string[]): void {
  const isObject = typeof given === "object" && given !== null;
  if (isObject && (["Object", "Module"].includes(classOf(given)) || known.some((key) => key in given))) return;
  warnOnce(`${typeOf(given)} as the options is ignored; pass an object with some of ${known.join(", ")}`);
}

/** Returns the options of a call that has always ignored unknown ones. */
export function lenientOptions<T extends object>(given: T | undefined, known: (keyof T & string)[]): Partial<T> {
  if (given === undefined || given === null) return {};
  warnIfNoOptions(given, known);
  if (typeof given !== "object") return {};
  for (const [key, value] of Object.entries(given)) {
    if (value !== undefined && !(known as string[]).includes(key)) warnIgnored(key, `this call has ${known.join(", ")}`);
  }
  return given;
}

export function warnOfExtra(call: string, extra: unknown[]): void {
  if (extra.some((argument) => argument !== undefined)) warnOnce(`${call} ignores an argument, because it was given too many`);
}

/** Returns functions that warn if they get more arguments than they declare. */
export function countingArguments<T extends object>(calls: T): T {
  const entries = Object.entries(calls as Record<string, (...args: unknown[]) => unknown>);
  const counting = entries.map(([name, call]) => [
    name,
    (...args: unknown[]) => {
      warnOfExtra(name, args.slice(call.length));
      return call(...args);
    },
  ]);
  return Object.fromEntries(counting) as T;
}

/** For a call without parameters, which may be a hook or a listener and so get any other argument. */
export function withoutCallback(name: string, call: () => Promise<void>): () => Promise<void> {
  return function () {
    // eslint-disable-next-line prefer-rest-params -- Test runners examine the parameters of a hook.
    if (typeof arguments[0] === "function") warnOnce(`${name} calls no function when it is done; await its result`);
    return call();
  };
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
