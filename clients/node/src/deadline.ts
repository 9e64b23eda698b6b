import { coarseStep, type Instant, now } from "./clock";
import type { Grant } from "./protocol";

// The indexes of the cells. A limit has two, with the microseconds of the fine and the coarse clock.
const [granted, progress, final, ended] = [0, 2, 4, 5];
export const cellCount = 6;

// The values of the cell ended.
const [running, over, stalled] = [0n, 1n, 2n];

/** The local deadline of a lease. It is in shared memory, so a blocked thread sees each renewal, and the others its progress. */
export class Deadline {
  /** Its cells begin at the index first. Without arguments, it serves only this thread. */
  constructor(
    private readonly cells: BigInt64Array = new BigInt64Array(cellCount),
    private readonly first = 0,
  ) {}

  /** Applies a grant whose request was sent at the given time. Only one thread at a time may call it. */
  extend(grant: Grant, sent: Instant): this {
    if (grant.final) Atomics.store(this.cells, this.first + final, 1n);
    this.#raiseLimit(granted, sent, grant.valid);
    return this;
  }

  /** Starts or restarts the progress timeout, unless the deadline has passed. Only the program's thread calls it. */
  expectProgress(timeout: number): void {
    const at = now();
    if (this.left(at) > 0) this.#raiseLimit(progress, at, timeout);
  }

  /** Returns the seconds that are left. Once that was 0 in any thread, it stays 0. */
  left(at: Instant = now()): number {
    const untilExpiry = this.grantedFor(at);
    const untilStall = this.#read(progress) ? this.#until(progress, at) : Infinity;
    const left = Math.min(untilExpiry, untilStall);
    if (left <= 0) this.#endAs(untilStall < untilExpiry ? stalled : over);
    return this.#read(ended) ? 0 : left;
  }

  /** Returns the seconds that are left of the agent's promise, even if the lease has ended. */
  grantedFor(at: Instant): number {
    return this.#until(granted, at);
  }

  end(): void {
    this.#endAs(over);
  }

  /** Reports whether the lease is known to have ended, other than for lack of progress. It reads no clock. */
  isOver(): boolean {
    return Atomics.load(this.cells, this.first + ended) === over;
  }

  /** Reports whether this is the deadline of maxHoldMs. */
  isFinal(): boolean {
    return this.#read(final) !== 0;
  }

  /** Reports whether the lease has ended for lack of progress. */
  isStalled(): boolean {
    return Atomics.load(this.cells, this.first + ended) === stalled;
  }

  #endAs(cause: bigint): void {
    Atomics.compareExchange(this.cells, this.first + ended, running, cause);
  }

  #until(limit: number, at: Instant): number {
    return Math.min(this.#read(limit) / 1e6 - at.fine, this.#read(limit + 1) / 1e6 - at.coarse);
  }

  #raiseLimit(limit: number, from: Instant, seconds: number): void {
    this.#raise(limit + 1, from.coarse + seconds + coarseStep);
    this.#raise(limit, from.fine + seconds);
  }

  #read(cell: number): number {
    return Number(Atomics.load(this.cells, this.first + cell));
  }

  #raise(cell: number, seconds: number): void {
    const microseconds = Math.floor(seconds * 1e6);
    if (microseconds > this.#read(cell)) Atomics.store(this.cells, this.first + cell, BigInt(microseconds));
  }
}
