import type { LockEvent } from "./types";
import { warnOnce } from "./warnings";

const hooks = new Set<(event: LockEvent) => unknown>();

/** Calls hook with each event of this thread's locks. Returns a function that removes the hook. */
export function onEvent(hook: (event: LockEvent) => unknown): () => void {
  if (typeof hook !== "function") throw new TypeError("the hook must be a function of one event");
  const entry = (event: LockEvent): unknown => hook(event);
  hooks.add(entry);
  return () => void hooks.delete(entry);
}

/** @internal start is the uptime at which the wait or the lease began. */
export function emit(event: Omit<LockEvent, "durationMs">, start: number): void {
  for (const hook of hooks) {
    const complete = { ...event, durationMs: (process.uptime() - start) * 1000 };
    Object.defineProperty(complete, "toJSON", { value: toJSON });
    // A hook runs later, so that it cannot interfere with a change of a lease's state.
    Promise.resolve(complete)
      .then(hook)
      .catch((error) => warnOnce(`a hook for events has failed: ${String(error)}`));
  }
}

// JSON has no bigint, and a number would round the token.
function toJSON(this: LockEvent): object {
  return { ...this, token: this.token?.toString() };
}
