// The requests of the program's thread to one agent.

import { awaitShared } from "./abort";
import { Batcher } from "./batcher";
import { type Instant, now, since, sleep } from "./clock";
import { type Address, Connections, type Request } from "./connections";
import { HoldfastError } from "./errors";
import { errorOf, type Feature, type Grant, hasCode, type Limits, longestWait, type Operation, patience, type Reply, retryDelay } from "./protocol";
import { warnOnce } from "./warnings";

export class Agent {
  /** False for an agent of v0.4.0, which needs a request for each lease. It is known after greet. */
  batches = true;
  /** This is known after greet, too. */
  features: Feature[] = [];
  /** The agent's process has ended, so no request is worth repeating. */
  gone = false;
  /** The program has stopped waiting for the record of a run, which the agent may still be writing. */
  mayBeRecording = false;
  readonly #connections: Connections;
  readonly #batcher: Batcher;
  #greeting?: { store: string | undefined; done: boolean; reply: Promise<void> };

  /** A quiet agent's warnings are not shown. */
  constructor(
    readonly address: Address,
    private readonly quiet = false,
  ) {
    this.#connections = new Connections(address, 16);
    this.#batcher = new Batcher(this.#connections, this);
  }

  markGone(): void {
    this.gone = true;
    this.#connections.close();
  }

  /** Throws unless the agent suits a program whose HOLDFAST_STORE has the given value. */
  async greet(store: string | undefined, { timeout, signal }: Limits): Promise<void> {
    if (!this.#greeting || this.#greeting.store !== store) {
      const greeting = { store, done: false, reply: this.#hello(store, timeout) };
      greeting.reply.then(
        () => (greeting.done = true),
        () => (this.#greeting = undefined),
      );
      this.#greeting = greeting;
    }
    if (!this.#greeting.done) await awaitShared(this.#greeting.reply, signal);
  }

  async #hello(store: string | undefined, timeout: number): Promise<void> {
    const body = JSON.stringify({ store: withoutSecrets(store) });
    try {
      const reply = await this.#persist<{ features: Feature[] }>({ method: "POST", path: "/v1/hello", body, timeout, background: true }, "version");
      this.batches = true;
      this.features = reply.body?.features ?? [];
    } catch (error) {
      if (!hasCode(error, "not_found")) throw error;
      this.batches = false;
      this.features = [];
    }
  }

  /** Throws unless the agent has a feature that the given call needs. */
  demand(feature: Feature, call: string): void {
    if (this.features.includes(feature)) return;
    this.#greeting = undefined; // It may be upgraded before the next call.
    throw new HoldfastError(`${call} needs an agent newer than v0.5.0; upgrade the holdfast command`, "invalid");
  }

  /** Returns the final reply to an operation, or throws its problem. */
  async perform(operation: Operation, limits: Limits): Promise<Reply<Grant & { handle: string }>> {
    try {
      if (this.batches) return this.#accept(await this.#batcher.perform(operation, limits), operation.op === "detach" ? "handle" : "token");
      const method = operation.op === "acquire" ? "PUT" : "DELETE";
      const request = { method, path: `/v1/leases/${operation.id}`, body: JSON.stringify(operation.body), ids: [operation.id], ...limits };
      for (;;) {
        const reply = await this.#persist<Grant>(request, "token");
        if (reply.status !== 202) return reply;
      }
    } catch (error) {
      // Another agent may take this address, or has done so.
      if (hasCode(error, "no_agent", "not_found")) this.#greeting = undefined;
      throw error;
    }
  }

  /** Returns the reply to a GET, which must have the given field. */
  async get<T>(path: string, field: keyof T & string, signal?: AbortSignal): Promise<T> {
    return (await this.#persist<T>({ method: "GET", path, timeout: longestWait, signal }, field)).body as T;
  }

  /** Repeats a request without a reply for a while. */
  async #persist<T>(request: Request & Limits, field: string): Promise<Reply<T>> {
    for (let failingSince: Instant | undefined; ; await sleep(retryDelay, request.background)) {
      try {
        return this.#accept(await this.#connections.send<T>(request), field);
      } catch (error) {
        request.signal?.throwIfAborted();
        failingSince ??= now();
        if (!hasCode(error, "no_agent") || request.once || this.gone || since(failingSince) >= patience) throw error;
      }
    }
  }

  /** Shows a reply's warnings, and throws its problem. With the status 200, it must have the given field. */
  #accept<T>(reply: Reply<T>, field: string): Reply<T> {
    if (!this.quiet) reply.body?.warnings?.forEach(warnOnce);
    if (reply.status === 202 || reply.status === 204) return reply;
    if (reply.status === 200 && Object.hasOwn(reply.body ?? {}, field)) return reply;
    throw errorOf(reply) ?? this.#connections.strangeReply(reply);
  }
}

/** Only the URL of the embedded store has no password. */
function withoutSecrets(store = ""): string | undefined {
  const url = store.trim();
  if (!url) return undefined;
  return /^sqlite/i.test(url) ? store : (/^[a-z][a-z\d+.-]{0,31}:(?=\/\/|$)/i.exec(url)?.[0] ?? "unknown:");
}
