// Passes leases to the worker in shared memory, so that one message serves many. The worker collects a
// slab a moment after its message, without help from the program's thread, and skips the leases that have ended.

import type { Instant } from "./clock";
import type { Address } from "./connections";
import { cellCount, Deadline } from "./deadline";
import type { Grant } from "./protocol";
import type { Order } from "./renewer";

// A slot has the cells of a deadline, and then these. The ID is a UUID, which takes five cells.
const [tokenCell, validCell, sentCell, idCell] = [cellCount, cellCount + 1, cellCount + 2, cellCount + 3];
const slotCells = idCell + 5;
const idLength = 36;
const cellBytes = BigInt64Array.BYTES_PER_ELEMENT;

// No slot is used twice, or an ended lease would seem valid again. So a lease keeps its whole slab of 7 KB in memory.
const slots = 64;
const countOffset = slots * slotCells * cellBytes;
const collected = -1;

/** Tells the worker to collect a slab after a delay, in seconds. */
export interface Notice {
  address: Address;
  memory: SharedArrayBuffer;
  delay: number;
}

export class Slab {
  readonly #cells: BigInt64Array;
  readonly #numbers: Float64Array;
  readonly #bytes: Buffer;
  readonly #count: Int32Array; // the number of complete slots, or collected

  constructor(readonly memory = new SharedArrayBuffer(countOffset + cellBytes)) {
    this.#cells = new BigInt64Array(memory);
    this.#numbers = new Float64Array(memory);
    this.#bytes = Buffer.from(memory);
    this.#count = new Int32Array(memory, countOffset, 1);
  }

  /** Returns the deadline of a new lease, or undefined if the slab is full or was collected. Only the program's thread calls it. */
  add(id: string, grant: Grant, sent: Instant): Deadline | undefined {
    const count = Atomics.load(this.#count, 0);
    if (count === collected || count === slots) return undefined;
    const slot = count * slotCells;
    const deadline = new Deadline(this.#cells, slot).extend(grant, sent);
    this.#cells[slot + tokenCell] = BigInt(grant.token);
    this.#numbers[slot + validCell] = grant.valid;
    this.#numbers[slot + sentCell] = sent.fine;
    this.#bytes.write(id, (slot + idCell) * cellBytes, idLength, "latin1");
    // If the worker has collected the slab meanwhile, nobody would renew this slot.
    return Atomics.compareExchange(this.#count, 0, count, count + 1) === count ? deadline : undefined;
  }

  /** Closes the slab, and yields the leases that have not ended. */
  *collect(address: Address): Iterable<Order> {
    const count = Atomics.exchange(this.#count, 0, collected);
    for (let slot = 0; slot < count * slotCells; slot += slotCells) {
      const deadline = new Deadline(this.#cells, slot);
      if (deadline.isOver()) continue;
      const idOffset = (slot + idCell) * cellBytes;
      const id = this.#bytes.toString("latin1", idOffset, idOffset + idLength);
      const token = String(this.#cells[slot + tokenCell]);
      yield { id, token, address, deadline, valid: this.#numbers[slot + validCell], sent: this.#numbers[slot + sentCell] };
    }
  }
}
