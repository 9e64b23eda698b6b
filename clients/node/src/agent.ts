// Requests to the agent. All of them are safe to repeat, and all times are in seconds.

import * as http from "node:http";
import * as https from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import { startStopwatch, type Stopwatch } from "./clock";
import { HeldError, HoldfastError, LostError, NotDueError, UnavailableError } from "./errors";

export const pollTimeout = 25; // The agent answers a waiting request after 20 s.
export const patience = 3; // for how long a request without a reply is repeated
export const retryDelay = 0.05;
const howToStart = "start this program with: holdfast agent -- node app.js";

// These pools use no proxy, and have no limit, so no wait can delay a renewal.
const pools: Record<string, http.Agent | undefined> = {
  "http:": new http.Agent({ keepAlive: true, maxFreeSockets: 16 }),
  "https:": new https.Agent({ keepAlive: true, maxFreeSockets: 16 }),
};

export interface Request {
  method: string;
  path: string;
  body?: object;
  timeout: number;
  signal?: AbortSignal;
}

/** The fields of a reply, and the time since its request was sent. 202 and 204 have none. */
export type Reply<T> = (T & { age: Stopwatch }) | undefined;

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof HoldfastError && codes.includes(error.code);
}

/** The agent that the environment names. */
export class Agent {
  readonly #url: URL;
  readonly #token = (process.env.HOLDFAST_AGENT_TOKEN ?? "").trim();

  constructor() {
    const address = (process.env.HOLDFAST_AGENT ?? "").trim();
    const url = address.includes("://") ? address : `http://${address}`;
    if (!address) {
      throw new UnavailableError(`HOLDFAST_AGENT is not set; ${howToStart}`, "no_agent");
    }
    if (!URL.canParse(url) || !pools[new URL(url).protocol]) {
      throw new HoldfastError("HOLDFAST_AGENT is not an address like http://127.0.0.1:7421", "invalid");
    }
    if (!/^[!-~]+$/.test(this.#token)) {
      throw new HoldfastError("HOLDFAST_AGENT_TOKEN is missing or invalid; set it to the agent's token", "unauthorized");
    }
    this.#url = new URL(url);
  }

  /** Like send, but repeats a request without a reply for a while. */
  async persist<T>(request: Request): Promise<Reply<T>> {
    for (let failing: Stopwatch | undefined; ; await sleep(retryDelay * 1000)) {
      try {
        return await this.send<T>(request);
      } catch (error) {
        request.signal?.throwIfAborted();
        failing ??= startStopwatch();
        if (!hasCode(error, "no_agent") || failing() >= patience) throw error;
      }
    }
  }

  async send<T>(request: Request): Promise<Reply<T>> {
    const age = startStopwatch();
    const [status, body] = await this.#exchange(request).catch((error: NodeJS.ErrnoException) => {
      throw this.#noReply(error.message || String(error.code));
    });
    if (status === 202 || status === 204) return undefined;
    const fields = parse(body);
    if (status === 200 && fields.token) return { ...(fields as T), age };
    if (!fields.error || !fields.code) throw this.#noReply(`something else answered with HTTP status ${status}`);
    const byCode = { held: HeldError, not_due: NotDueError }[fields.code] ?? HoldfastError;
    throw new ({ 410: LostError, 503: UnavailableError }[status] ?? byCode)(fields.error, fields.code);
  }

  #exchange({ method, path, body, timeout, signal }: Request): Promise<[number, string]> {
    const data = JSON.stringify(body ?? {});
    const headers = {
      Authorization: `Bearer ${this.#token}`,
      "Content-Type": "application/json",
      "Content-Length": body ? Buffer.byteLength(data) : 0,
    };
    const options = { method, path, headers, signal, agent: pools[this.#url.protocol], timeout: Math.ceil(timeout * 1000) };
    return new Promise((resolve, reject) => {
      const request = (this.#url.protocol === "https:" ? https : http).request(this.#url, options, (response) => {
        text(response).then((reply) => resolve([response.statusCode ?? 0, reply]), reject);
      });
      request.on("error", reject).on("timeout", () => request.destroy(new Error("timed out")));
      request.end(body && data);
    });
  }

  #noReply(cause: string): UnavailableError {
    return new UnavailableError(`no reply from an agent at ${this.#url.host} (${cause}); ${howToStart}`, "no_agent");
  }
}

function parse(body: string): { token?: string; error?: string; code?: string } {
  try {
    return { ...(JSON.parse(body) as object) };
  } catch {
    return {};
  }
}
