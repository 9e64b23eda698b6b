import { readlinkSync } from "node:fs";
import { basename } from "node:path";
import { isMainThread } from "node:worker_threads";

import { attempt } from "./attempt";

/** Returns what operators see of this process. */
export function program(): { program: string; pid: number } {
  return { program: basename(process.argv[1] ?? process.argv0), pid: process.pid };
}

/** Returns the ID that Linux has given this worker thread, by which its agent sees that the thread has ended. */
export function workerId(): number | undefined {
  if (isMainThread) return undefined;
  const [pid, , thread] = attempt(() => readlinkSync("/proc/thread-self").split("/").map(Number)) ?? [];
  return pid === process.pid ? thread : undefined; // Otherwise /proc is that of another namespace.
}

/** Returns a source's label. The module's functions, and a client without one, have that of the environment. */
export function labelOf({ label }: { label?: string }): string {
  return label ?? process.env.HOLDFAST_LABEL ?? "";
}
