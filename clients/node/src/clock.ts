// Real time, in seconds. The fake timers of a program's tests do not affect it.

import { readFileSync } from "node:fs";
import { uptime } from "node:os";
import * as timers from "node:timers";

import { attempt } from "./attempt";

// Fake timers replace these in their module, too.
export const { setTimeout, clearTimeout, setImmediate } = timers;

/** A reading of two clocks, which are the same in all threads. */
export interface Instant {
  fine: number;
  /** On Linux and on Bun, only this one counts the time in which the machine is suspended. */
  coarse: number;
}

const onBun = "bun" in process.versions;
const onLinux = process.platform === "linux";

export const coarseStep = onBun && !onLinux ? 1 : 0.01;

let threadStart = 0; // how far this thread's uptime is known to be behind that of the thread that it serves

const wallClock = Date.now;
const wallTolerance = 0.002; // It counts whole milliseconds.
const readingLasts = 0.1;
let reading = { wall: NaN, fine: 0, coarse: 0 };

export function now(): Instant {
  const fine = fineTime();
  if (!onLinux && !onBun) return { fine, coarse: fine };
  // The system's uptime comes from a file, so the fine clock carries a reading on. A suspend moves only the wall clock.
  const wall = wallClock() / 1000;
  const passed = fine - reading.fine;
  const clocksAgree = Math.abs(wall - reading.wall - passed) < wallTolerance;
  if (clocksAgree && passed < readingLasts) return { fine, coarse: reading.coarse + passed };
  reading = { wall, fine, coarse: systemUptime() };
  return { fine, coarse: reading.coarse };
}

export function fineTime(): number {
  return process.uptime() + threadStart;
}

/**
 * Takes a past reading of another thread's fine clock. Bun counts the uptime of each thread from its start.
 * This clock never gets ahead of the other, so it cannot overstate a deadline that the other reads.
 */
export function catchUp(past: number): void {
  threadStart = Math.max(threadStart, past - process.uptime());
}

function systemUptime(): number {
  if (!onBun || !onLinux) return uptime();
  return attempt(() => parseFloat(readFileSync("/proc/uptime", "latin1"))) ?? uptime(); // Bun's own reading has whole seconds.
}

export function since(start: Instant): number {
  const { fine, coarse } = now();
  return Math.max(fine - start.fine, coarse - start.coarse - coarseStep);
}

export function after(seconds: number, action: () => void): NodeJS.Timeout {
  return setTimeout(action, Math.ceil(Math.max(seconds, 0) * 1000));
}

/** A sleep in the background does not keep the program alive. */
export function sleep(seconds: number, background = false): Promise<void> {
  return new Promise((resolve) => {
    const timer = after(seconds, resolve);
    if (background) timer.unref();
  });
}

/**
 * Like after, but allows another second if the event loop was blocked, because what the timer guards
 * had no chance to finish. It returns a function that cancels it.
 */
export function timeLimit(seconds: number, action: () => void, keepAlive = false): () => void {
  let timer: NodeJS.Timeout;
  const arm = (delay: number): void => {
    const due = process.uptime() + delay;
    timer = after(delay, () => (process.uptime() > due + 0.5 ? arm(1) : action()));
    if (!keepAlive) timer.unref();
  };
  arm(seconds);
  return () => clearTimeout(timer);
}
