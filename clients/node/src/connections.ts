import type { Socket } from "node:net";

import { onAbort } from "./abort";
import { parseJSON } from "./attempt";
import { now, timeLimit } from "./clock";
import { UnavailableError } from "./errors";
import { Connection } from "./http";
import { patience, type Reply } from "./protocol";

/** Where an agent listens. */
export interface Address {
  url: string;
  token: string;
  /** What to advise if it does not reply. */
  remedy: string;
}

export interface Request {
  method: string;
  path: string;
  body?: string;
  /** The leases that a batch is about, in order. A reply that names another one is not accepted. */
  ids?: string[];
  timeout: number;
  signal?: AbortSignal;
  /** The request does not keep the program alive. */
  background?: boolean;
}

/** A pool of connections to an agent. It uses no proxy, and its users limit its size. */
export class Connections {
  readonly #address: Address;
  readonly #url: URL;
  readonly #maxIdle: number;
  readonly #all = new Set<Connection>();
  readonly #idle: Connection[] = [];

  constructor(address: Address, maxIdle: number) {
    this.#address = address;
    this.#url = new URL(address.url);
    this.#maxIdle = maxIdle;
  }

  /** Sends one request. Without a reply, it throws an error with the code no_agent. */
  async send<T>(request: Request): Promise<Reply<T>> {
    const { timeout, signal, background } = request;
    signal?.throwIfAborted();
    const sent = now();
    const connection = this.#take();
    const giveUp = (): void => {
      connection.close(new Error("timed out"));
      this.closeIdle();
    };
    const stopTimer = timeLimit(timeout, giveUp, !background);
    const stopWatching = onAbort(signal, () => connection.close());
    try {
      const { status, text, reusable } = await connection.exchange(this.#format(request));
      const reply = { status, body: parseJSON(text), sent };
      if (request.ids && namesOthers(reply.body, request.ids)) throw new Error("the reply was for another request");
      if (reusable && this.#idle.length < this.#maxIdle) this.#idle.push(connection);
      else connection.close();
      return reply as Reply<T>;
    } catch (error) {
      connection.close();
      const { message, code } = error as NodeJS.ErrnoException;
      throw this.noReply(message || String(code));
    } finally {
      stopTimer();
      stopWatching();
    }
  }

  /** Returns the socket of a new stream, unless that fails or a proxy refuses it. */
  async upgrade(body: string): Promise<Socket | undefined> {
    const connection = this.#take();
    const stopTimer = timeLimit(patience, () => connection.close());
    const request = this.#format({ method: "POST", path: "/v1/stream", body }, "Connection: Upgrade\r\nUpgrade: holdfast\r\n");
    const response = await connection.exchange(request).catch(() => undefined);
    stopTimer();
    if (response?.status === 101 && connection.isOpen) return connection.upgraded();
    connection.close();
    return undefined;
  }

  #take(): Connection {
    for (let idle; (idle = this.#idle.pop()); ) {
      if (idle.isOpen) return idle;
    }
    const connection: Connection = new Connection(this.#url, () => this.#all.delete(connection));
    this.#all.add(connection);
    return connection;
  }

  #format({ method, path, body = "" }: Pick<Request, "method" | "path" | "body">, headers = ""): string {
    return (
      `${method} ${path} HTTP/1.1\r\nHost: ${this.#url.host}\r\nAuthorization: Bearer ${this.#address.token}\r\n${headers}` +
      `Content-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`
    );
  }

  noReply(cause: string): UnavailableError {
    let { remedy } = this.#address;
    if (/\b(nock|msw)\b/i.test(cause)) remedy = `a test library blocks it, so let that allow ${this.#url.hostname}`;
    else if (cause.includes("ERR_ACCESS_DENIED")) remedy = "Node's permission model blocks it, so start Node with --allow-net";
    else if (cause.includes("certificate")) remedy = "give the agent a valid certificate for that host, and name its authority in NODE_EXTRA_CA_CERTS";
    return new UnavailableError(`no reply from an agent at ${this.#url.host} (${cause}); ${remedy}`, "no_agent");
  }

  /** Returns the error for a reply that no agent would send. */
  strangeReply({ status }: Reply): UnavailableError {
    return this.noReply(`something else answered with HTTP status ${status}`);
  }

  /** After one connection has fallen silent, a firewall may have forgotten the others too. */
  closeIdle(): void {
    for (const connection of this.#idle.splice(0)) connection.close();
  }

  close(): void {
    for (const connection of this.#all) connection.close();
  }
}

function namesOthers(body: unknown, ids: string[]): boolean {
  const { replies = [] } = (body ?? {}) as { replies?: { id?: string }[] };
  return replies.some((reply, i) => reply.id !== ids[i]);
}
