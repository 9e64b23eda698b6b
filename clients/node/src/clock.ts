import { uptime } from "node:os";

/** A stopwatch returns the seconds since it was started. */
export type Stopwatch = () => number;

// On Linux, only the uptime counts the time in which the machine is suspended. It has steps of 10 ms.
const sinceBoot: () => number = process.platform === "linux" ? uptime : () => 0;

export function startStopwatch(): Stopwatch {
  const [fine, coarse] = [performance.now(), sinceBoot()];
  return () => Math.max((performance.now() - fine) / 1000, sinceBoot() - coarse - 0.01);
}
