import { after, clearTimeout } from "./clock";

/** Returns the result of a promise, or throws the signal's reason as soon as it is aborted. */
export function abortable<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  return signal ? raceAbort(promise, signal) : promise;
}

async function raceAbort<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  let wake = (): void => {};
  const aborted = new Promise<void>((resolve) => (wake = resolve));
  if (signal.aborted) wake();
  signal.addEventListener("abort", wake);
  try {
    await Promise.race([promise, aborted]);
  } finally {
    signal.removeEventListener("abort", wake);
  }
  signal.throwIfAborted();
  return promise;
}

/** Like abortable, for work in the background that several calls share. It keeps the program alive meanwhile. */
export function awaitShared<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  const keepAlive = after(3600, () => {});
  return abortable(promise, signal).finally(() => clearTimeout(keepAlive));
}
