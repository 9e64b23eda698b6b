import { after, clearTimeout } from "./clock";

const watches = new WeakMap<AbortSignal, Set<() => void>>();

function listener(this: AbortSignal): void {
  for (const action of [...(watches.get(this) ?? [])]) action();
}

/**
 * Calls action when the signal is aborted, and returns a function that cancels that. All calls share
 * one listener, because Node warns of a leak if a program's signal has more than ten.
 */
export function onAbort(signal: AbortSignal | undefined, action: () => void): () => void {
  if (!signal) return () => {};
  const actions = watches.get(signal) ?? new Set();
  watches.set(signal, actions);
  if (actions.size === 0) signal.addEventListener("abort", listener);
  actions.add(action);
  return () => {
    actions.delete(action);
    if (actions.size === 0) signal.removeEventListener("abort", listener);
  };
}

/** Returns the result of a promise, or throws the signal's reason as soon as it is aborted. */
export function abortable<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  return signal ? raceAbort(promise, signal) : promise;
}

async function raceAbort<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise: aborted, resolve: wake } = Promise.withResolvers<void>();
  if (signal.aborted) wake();
  const stopWatching = onAbort(signal, wake);
  try {
    await Promise.race([promise, aborted]);
  } finally {
    stopWatching();
  }
  signal.throwIfAborted();
  return promise;
}

/** Like abortable, for work in the background that several calls share. It keeps the program alive meanwhile. */
export function awaitShared<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  const keepAlive = after(3600, () => {});
  return abortable(promise, signal).finally(() => clearTimeout(keepAlive));
}
