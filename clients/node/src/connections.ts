import * as http from "node:http";
import * as https from "node:https";

import { now, timeLimit } from "./clock";
import { UnavailableError } from "./errors";
import type { Reply } from "./protocol";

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
  timeout: number;
  signal?: AbortSignal;
  /** The request does not keep the program alive. */
  background?: boolean;
}

/** A pool of connections to an agent. It uses no proxy, and its users limit its size. */
export class Connections {
  readonly #address: Address;
  readonly #client: typeof http | typeof https;
  readonly #pool: http.Agent;
  readonly #target: http.RequestOptions;

  constructor(address: Address, maxIdle: number) {
    const url = new URL(address.url);
    this.#address = address;
    this.#client = url.protocol === "https:" ? https : http;
    this.#pool = new this.#client.Agent({ keepAlive: true, maxFreeSockets: maxIdle });
    this.#target = { protocol: url.protocol, hostname: url.hostname.replace(/^\[|\]$/g, ""), port: url.port, agent: this.#pool };
  }

  /** Sends one request. Without a reply, it throws an error with the code no_agent. */
  send<T>({ method, path, body = "", timeout, signal, background }: Request): Promise<Reply<T>> {
    const headers = {
      Authorization: `Bearer ${this.#address.token}`,
      "Content-Type": "application/json",
      "Content-Length": Buffer.byteLength(body),
    };
    const sent = now();
    return new Promise((resolve, reject) => {
      const request = this.#client.request({ ...this.#target, method, path, headers, signal });
      const stopTimer = timeLimit(timeout, () => request.destroy(new Error("timed out")));
      const fail = (error: NodeJS.ErrnoException): void => {
        stopTimer();
        reject(this.noReply(error.message || String(error.code)));
      };
      request.on("error", fail).on("response", (response) => {
        let text = "";
        response.setEncoding("utf8").on("error", fail).on("data", (chunk: string) => (text += chunk));
        response.on("end", () => {
          stopTimer();
          resolve({ status: response.statusCode ?? 0, body: parse(text), sent });
        });
      });
      if (background) request.on("socket", (socket) => socket.unref());
      request.end(body);
    });
  }

  noReply(cause: string): UnavailableError {
    const { url, remedy } = this.#address;
    return new UnavailableError(`no reply from an agent at ${new URL(url).host} (${cause}); ${remedy}`, "no_agent");
  }

  /** Returns the error for a reply that no agent would send. */
  strangeReply({ status }: Reply): UnavailableError {
    return this.noReply(`something else answered with HTTP status ${status}`);
  }

  close(): void {
    this.#pool.destroy();
  }
}

function parse<T>(text: string): T | undefined {
  try {
    return text ? (JSON.parse(text) as T) : undefined;
  } catch {
    return undefined;
  }
}
