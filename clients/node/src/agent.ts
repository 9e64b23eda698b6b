// The requests of the program's thread to one agent.

import { awaitShared } from "./abort";
import { Batcher } from "./batcher";
import { type Instant, now, since, sleep } from "./clock";
import { type Address, Connections, type Request } from "./connections";
import { HoldfastError } from "./errors";
import { errorOf, type Grant, hasCode, type Limits, longestWait, type Operation, patience, type Reply, retryDelay } from "./protocol";
import { warnOnce } from "./warnings";

export class Agent {
  /** This is known after greet. */
  features: string[] = [];
  /** The agent's process has ended, so no request is worth repeating. */
  gone = false;
  /** The program has stopped waiting for the record of a run, which the agent may still be writing. */
  mayBeRecording = false;
  readonly #connections: Connections;
  readonly #batcher: Batcher;
  #greeted = false;
  #greeting?: Promise<void>; // set until its reply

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

  /** Throws unless the agent suits this client. */
  async greet({ timeout, signal }: Limits): Promise<void> {
    if (this.#greeted) return;
    this.#greeting ??= this.#hello(timeout).finally(() => (this.#greeting = undefined));
    await awaitShared(this.#greeting, signal);
  }

  async #hello(timeout: number): Promise<void> {
    const request = { method: "POST", path: "/v1/hello", body: "{}", timeout, background: true };
    const reply = await this.#persist<{ features: string[] }>(request, "version").catch((error: unknown) => {
      if (!hasCode(error, "not_found")) throw error;
    });
    if (!reply?.body?.features) throw new HoldfastError("the agent is too old for this client; upgrade the holdfast command", "invalid");
    this.features = reply.body.features;
    this.#greeted = true;
  }

  /** Returns the final reply to an operation, or throws its problem. */
  async perform(operation: Operation, limits: Limits): Promise<Reply<Grant & { handle: string }>> {
    try {
      return this.#accept(await this.#batcher.perform(operation, limits), operation.op === "detach" ? "handle" : "token");
    } catch (error) {
      if (hasCode(error, "no_agent")) this.#greeted = false; // Another agent may take this address.
      throw error;
    }
  }

  /** Returns the reply to a GET, which must have the given field. */
  async get<T>(path: string, field: keyof T & string, signal?: AbortSignal): Promise<T> {
    return (await this.#persist<T>({ method: "GET", path, timeout: longestWait, signal }, field)).body as T;
  }

  /** Repeats a request without a reply for a while. */
  async #persist<T>(request: Request, field: string): Promise<Reply<T>> {
    for (let failingSince: Instant | undefined; ; await sleep(retryDelay, request.background)) {
      try {
        return this.#accept(await this.#connections.send<T>(request), field);
      } catch (error) {
        request.signal?.throwIfAborted();
        failingSince ??= now();
        if (!hasCode(error, "no_agent") || this.gone || since(failingSince) >= patience) throw error;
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
