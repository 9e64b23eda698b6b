// One connection that carries many operations as lines of JSON. The agent answers each within 0.1 s.

import type { Socket } from "node:net";

import { parseJSON } from "./attempt";
import { type Instant, now, setImmediate, timeLimit } from "./clock";
import type { Grant, Operation, Reply } from "./protocol";

const maxOpen = 1000; // The agent reads no further.
const maxLength = 10_000; // in characters, of up to three bytes each
const checkInterval = 2; // A line must not stay open from one check to the next.
const fewLines = 8;

// An event loop that blocks after it has asked keeps these grants from others until they expire.
const maxAcquisitions = { locks: 64, others: 8 };
const lockKinds = ["mutex", "read", "write", "permit"];

export interface Item {
  operation: Operation;
  json: string;
}

export interface Owner<T> {
  caller: string;
  onReply(item: T, reply: Reply<Grant>): void;
  /** Gets the items without a reply. The agent may have performed them. */
  onEnd(items: T[]): void;
}

export class Stream<T extends Item> {
  readonly #open = new Map<number, { item: T; sent: Instant }>(); // oldest first
  #count = 0;
  #acquisitions = 0;
  #rest = "";
  #watching = false;

  constructor(
    private readonly socket: Socket,
    private readonly owner: Owner<T>,
  ) {
    socket.setEncoding("utf8").on("data", (text: string) => this.#receive(text));
    socket.on("close", () => owner.onEnd(Array.from(this.#open.values(), ({ item }) => item)));
  }

  /** Sends as many of the items as it may, and returns those. lingering counts the owner's other requests that may bring a grant. */
  send(items: Iterable<T>, lingering: number): T[] {
    const sent = now();
    const taken: T[] = [];
    let text = "";
    for (const item of items) {
      if (this.#open.size === maxOpen) break;
      if (item.json.length > maxLength || this.#acquisitions + lingering >= limitFor(item.operation)) continue;
      if (acquires(item.operation)) this.#acquisitions++;
      this.#open.set(++this.#count, { item, sent });
      text += `{"n":${this.#count},"caller":"${this.owner.caller}",${item.json.slice(1)}\n`;
      taken.push(item);
    }
    if (text) this.socket.write(text);
    if (!this.#watching) this.#watch();
    return taken;
  }

  #watch(): void {
    const newest = this.#count;
    this.#watching = this.#open.size > 0 && !this.socket.destroyed;
    if (!this.#watching) return;
    timeLimit(checkInterval, () => {
      const [oldest = Infinity] = this.#open.keys();
      if (oldest <= newest) this.socket.destroy();
      this.#watch();
    });
  }

  #receive(text: string): void {
    const lines = (this.#rest + text).split("\n");
    this.#rest = lines.pop() ?? "";
    // With a turn of the event loop for each, one task's release leaves before the next task can block.
    const inTurns = lines.length > 1 && this.#open.size <= fewLines;
    for (const line of lines) {
      const { n, id, status, body } = (parseJSON(line) ?? {}) as Reply<Grant> & { n: number; id: string };
      const request = this.#open.get(n);
      if (!request || id !== request.item.operation.id) return void this.socket.destroy();
      this.#open.delete(n);
      const reply = { status, body, sent: request.sent };
      if (inTurns) setImmediate(() => this.#deliver(request.item, reply));
      else this.#deliver(request.item, reply);
    }
  }

  #deliver(item: T, reply: Reply<Grant>): void {
    if (acquires(item.operation)) this.#acquisitions--;
    this.owner.onReply(item, reply);
  }
}

function acquires({ op }: Operation): boolean {
  return op === "acquire" || op === "adopt";
}

/** Returns how many acquisitions may be open when an operation is added. */
function limitFor(operation: Operation): number {
  if (!acquires(operation)) return Infinity;
  const { kind = "" } = operation.body as { kind?: string };
  return lockKinds.includes(kind) ? maxAcquisitions.locks : maxAcquisitions.others;
}
