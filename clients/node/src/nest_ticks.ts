// Names the ticks of NestJS's timers, so that all replicas find the same. Times are in milliseconds.

/** @internal The first tick after a time. */
export type Next = (time: number) => number;

const second = 1000;
const clockChanges = [1800 * second, 3600 * second];

/** @internal Returns the last tick that is not after now. A timer may be late, but it is never early. */
export function latestTick(next: Next, now: number): number {
  const before = (seconds: number): number => next(now - seconds * second);
  let [short, long] = [0, 1];
  while (before(long) > now) [short, long] = [long, long * 2];
  while (long - short > 1) {
    const middle = Math.floor((short + long) / 2);
    if (before(middle) > now) short = middle;
    else long = middle;
  }
  return firstOccurrence(next, before(long));
}

/** A replica that starts in a repeated hour fires at a time that the others have already had. */
function firstOccurrence(next: Next, tick: number): number {
  const isSkippedAfter = (earlier: number): boolean => next(earlier) > tick && next(earlier - second) === earlier;
  return clockChanges.map((change) => tick - change).find(isSkippedAfter) ?? tick;
}

/** @internal Deals out the multiples of an interval to the calls of a timer that has that period, and drifts. */
export class Multiples {
  #last?: number;

  constructor(readonly every: number) {}

  /** Returns the next multiple, and the latest one if no call has had it. */
  take(now: number): number[] {
    const latest = now - (now % this.every);
    const [last, next] = [this.#last ?? latest, latest + this.every];
    this.#last = next;
    if (last === next) return [];
    return last < latest ? [latest, next] : [next];
  }
}
