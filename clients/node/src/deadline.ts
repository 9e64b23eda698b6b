import { coarseStep, type Instant, now } from "./clock";
import type { Grant } from "./protocol";

// The indexes of the cells. The first two count microseconds.
const [fine, coarse, final, ended] = [0, 1, 2, 3];

/** The local deadline of a lease. It is in shared memory, so a blocked thread sees each renewal. */
export class Deadline {
  readonly #cells: BigInt64Array;

  constructor(readonly memory = new SharedArrayBuffer(4 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.#cells = new BigInt64Array(memory);
  }

  /** Applies a grant whose request was sent at the given time. Only one thread at a time may call it. */
  extend(grant: Grant, sent: Instant): void {
    if (grant.final) Atomics.store(this.#cells, final, 1n);
    this.#raise(fine, sent.fine + grant.valid);
    this.#raise(coarse, sent.coarse + grant.valid + coarseStep);
  }

  /** Returns the seconds that are left. Once that was 0 in any thread, it stays 0. */
  left(at: Instant = now()): number {
    const left = Math.min(this.#read(fine) / 1e6 - at.fine, this.#read(coarse) / 1e6 - at.coarse);
    if (left <= 0) this.end();
    return this.#read(ended) ? 0 : left;
  }

  end(): void {
    Atomics.store(this.#cells, ended, 1n);
  }

  /** Reports whether this is the deadline of maxHoldMs. */
  isFinal(): boolean {
    return this.#read(final) !== 0;
  }

  #read(cell: number): number {
    return Number(Atomics.load(this.#cells, cell));
  }

  #raise(cell: number, seconds: number): void {
    const microseconds = Math.floor(seconds * 1e6);
    if (microseconds > this.#read(cell)) Atomics.store(this.#cells, cell, BigInt(microseconds));
  }
}
