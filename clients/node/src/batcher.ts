// Carries any number of acquisitions and releases over a stream, and in batches where that cannot take them.
// It runs on the program's event loop, so that a blocked program stops waiting and does not delay other callers.

import { randomUUID } from "node:crypto";

import { abortable } from "./abort";
import type { Agent } from "./agent";
import { after, clearTimeout, type Instant, now, since, sleep } from "./clock";
import type { Connections } from "./connections";
import { program } from "./program";
import { errorOf, type Grant, hasCode, type Limits, type Operation, patience, type Reply, retryDelay, unconfirmedError } from "./protocol";
import { Stream } from "./stream";
import { warnOnce } from "./warnings";

// A request that lingers takes one exchange if the lock is free, but occupies its connection.
const maxOpen = { lingering: 8, immediate: 4 };
const maxBatchRequests = 1000;
const maxBatchBytes = 1 << 20;
const pollTimeout = 7; // The agent answers after 2 s.
const releaseLimit = 4; // how long to wait for the store's confirmation
const upgradeInterval = 10;

interface Entry extends Limits {
  operation: Operation;
  json: string;
  resolve(reply: Reply<Grant>): void;
  reject(error: unknown): void;
  /** A poll has reported it since it was last sent. */
  reported: boolean;
  failingSince?: Instant;
  /** The timer that limits a release, and whether releaseLimit has passed. */
  limit?: NodeJS.Timeout;
  overdue?: boolean;
}

export class Batcher {
  readonly #connections: Connections;
  readonly #agent: Agent;
  readonly #caller = randomUUID();
  readonly #entries = new Map<string, Entry>(); // by the IDs of their leases
  readonly #queued = new Set<Entry>();
  readonly #postponed = new Set<Entry>(); // waiting for a poll to report them
  readonly #open = { lingering: 0, immediate: 0 };
  #flushing = false;
  #polling = false;
  #cursor = "";
  #keepAlive?: NodeJS.Timeout;
  #stream?: Stream<Entry>;
  #nextUpgrade = 0; // the uptime before which no stream is requested

  constructor(connections: Connections, agent: Agent) {
    [this.#connections, this.#agent] = [connections, agent];
  }

  /** Repeats an operation until it has a result, and returns that reply. */
  async perform(operation: Operation, limits: Limits): Promise<Reply<Grant>> {
    const json = JSON.stringify(operation);
    const { timeout, once, patient } = limits;
    const { promise: result, resolve, reject } = Promise.withResolvers<Reply<Grant>>();
    const entry: Entry = { timeout, once, patient, operation, json, resolve, reject, reported: false };
    // A request may outlast its entries, so it is this timer that keeps the program alive.
    if (this.#entries.size === 0) this.#keepAlive = after(3600, () => this.#keepAlive?.refresh());
    this.#entries.set(operation.id, entry);
    this.#enqueue(entry);
    // The time in the queue counts, too.
    if (limits.once) entry.limit = after(limits.timeout, () => entry.reject(this.#connections.noReply("timed out")));
    try {
      return await abortable(result, limits.signal);
    } finally {
      this.#entries.delete(operation.id);
      this.#queued.delete(entry);
      this.#postponed.delete(entry);
      clearTimeout(entry.limit);
      if (this.#entries.size === 0) clearTimeout(this.#keepAlive);
    }
  }

  #isPending(entry: Entry): boolean {
    return this.#entries.get(entry.operation.id) === entry;
  }

  #enqueue(entry: Entry): void {
    if (!this.#isPending(entry)) return;
    this.#queued.add(entry);
    if (this.#flushing) return;
    this.#flushing = true;
    // The calls of a Promise.all join the queue first.
    void Promise.resolve().then(() => {
      this.#flushing = false;
      this.#flush();
    });
  }

  #flush(): void {
    for (const entry of this.#stream?.send(this.#queued, this.#open.lingering) ?? []) this.#dequeue(entry);
    while (this.#queued.size > 0) {
      const mayLinger = !this.#stream && this.#queued.size <= maxOpen.lingering - this.#open.lingering;
      if (mayLinger) void this.#send(this.#take(1), "lingering");
      else if (this.#open.immediate < maxOpen.immediate) void this.#send(this.#take(maxBatchRequests), "immediate");
      else break;
    }
    if (!this.#stream && this.#wantsStream()) void this.#openStream();
  }

  #wantsStream(): boolean {
    return this.#entries.size > 0 && !this.#agent.gone && this.#agent.features.includes("stream") && process.uptime() >= this.#nextUpgrade;
  }

  async #openStream(): Promise<void> {
    this.#nextUpgrade = Infinity;
    const socket = await this.#connections.upgrade(JSON.stringify(program()));
    this.#nextUpgrade = process.uptime() + upgradeInterval;
    if (!socket) return;
    this.#stream = new Stream<Entry>(socket, {
      caller: this.#caller,
      onReply: (entry, reply) => this.#receive(entry, reply),
      // The batches find out what is wrong.
      onEnd: (entries) => {
        this.#stream = undefined;
        this.#connections.closeIdle();
        entries.forEach((entry) => this.#enqueue(entry));
      },
    });
  }

  #dequeue(entry: Entry): void {
    this.#queued.delete(entry);
    entry.reported = false;
  }

  #take(count: number): Entry[] {
    const batch: Entry[] = [];
    let bytes = 0;
    for (const entry of this.#queued) {
      bytes += Buffer.byteLength(entry.json);
      if (batch.length === count || (batch.length > 0 && bytes > maxBatchBytes)) break;
      this.#dequeue(entry);
      batch.push(entry);
    }
    return batch;
  }

  async #send(batch: Entry[], mode: keyof typeof maxOpen): Promise<void> {
    const head = JSON.stringify({ caller: this.#caller, ...program(), linger: mode === "lingering" });
    const body = `${head.slice(0, -1)},"requests":[${batch.map((entry) => entry.json).join()}]}`;
    const timeout = Math.max(...batch.map((entry) => entry.timeout));
    const ids = batch.map((entry) => entry.operation.id);
    this.#open[mode]++;
    try {
      const reply = await this.#post<{ replies: Reply<Grant>[] }>("/v1/batch", body, timeout, ids);
      const replies = reply.body?.replies;
      if (replies?.length !== batch.length) throw errorOf(reply) ?? this.#connections.strangeReply(reply);
      batch.forEach((entry, i) => this.#receive(entry, { ...replies[i], sent: reply.sent }));
    } catch (error) {
      this.#retry(batch, error);
    }
    this.#open[mode]--;
    this.#flush();
  }

  #post<T>(path: string, body: string, timeout: number, ids?: string[]): Promise<Reply<T>> {
    return this.#connections.send({ method: "POST", path, body, ids, timeout, background: true });
  }

  #receive(entry: Entry, reply: Reply<Grant>): void {
    if (!this.#isPending(entry)) return;
    entry.failingSince = undefined;
    if (reply.status !== 202 || entry.once) return entry.resolve(reply);
    reply.body?.warnings?.forEach(warnOnce); // It waits in a deadlock.
    if (entry.overdue) return entry.reject(unconfirmedError());
    if (entry.operation.op === "release" && !entry.patient) {
      entry.limit ??= after(releaseLimit, () => {
        entry.overdue = true;
        this.#repeat(entry);
      });
    }
    if (entry.reported) return this.#enqueue(entry);
    this.#postponed.add(entry);
    if (!this.#polling) void this.#poll();
  }

  #retry(batch: Entry[], error: unknown): void {
    const hopeless = !hasCode(error, "no_agent") || this.#agent.gone;
    for (const entry of batch) {
      entry.failingSince ??= now();
      if (hopeless || entry.once || since(entry.failingSince) >= patience) entry.reject(error);
    }
    after(retryDelay, () => batch.forEach((entry) => this.#enqueue(entry))).unref();
  }

  #repeat(entry: Entry): void {
    entry.reported = true;
    if (this.#postponed.delete(entry)) this.#enqueue(entry);
  }

  async #poll(): Promise<void> {
    this.#polling = true;
    while (this.#postponed.size > 0) {
      const body = JSON.stringify({ caller: this.#caller, cursor: this.#cursor });
      const reply = await this.#post<{ cursor: string; ready: string[]; all: boolean }>("/v1/poll", body, pollTimeout).catch(() => {});
      // After a failure, the repeated requests find out what is wrong.
      const { cursor, ready, all = true } = reply?.body ?? {};
      if (!cursor) await sleep(retryDelay, true);
      this.#cursor = cursor ?? this.#cursor;
      for (const id of all ? this.#entries.keys() : (ready ?? [])) {
        const entry = this.#entries.get(id);
        if (entry) this.#repeat(entry);
      }
    }
    this.#polling = false;
  }
}
