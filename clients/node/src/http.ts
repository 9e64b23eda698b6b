// As much of HTTP/1.1 as the agent needs. Mocks and tracers replace node:http, so this does not use it.

import { isIP, Socket } from "node:net";
import * as tls from "node:tls";

const statusesWithoutBody = [101, 204, 304];

export interface Response {
  status: number;
  text: string;
  /** The connection can carry another request. */
  reusable: boolean;
}

/** A connection with at most one request at a time. It does not keep the program alive. */
export class Connection {
  readonly #socket: Socket;
  #waiting?: { resolve(response: Response): void; reject(error: Error): void };
  #received: Buffer = Buffer.alloc(0);

  constructor(url: URL, onClose: () => void) {
    this.#socket = unmocked(() => open(url));
    this.#socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    this.#socket.on("error", (error) => this.close(error));
    this.#socket.on("end", () => {
      this.#deliver(true);
      this.close();
    });
    this.#socket.on("close", () => {
      this.close();
      onClose();
    });
    this.#socket.setNoDelay().unref();
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  exchange(request: string): Promise<Response> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      this.#socket.write(request);
    });
  }

  /** Hands the connection to another protocol. It is still closed after an error, and by close. */
  upgraded(): Socket {
    return this.#socket.removeAllListeners("data");
  }

  /** Fails the request that waits for its response, if there is one. */
  close(cause?: Error): void {
    this.#waiting?.reject(cause ?? new Error("the connection was closed"));
    this.#waiting = undefined;
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    if (!this.#waiting) return this.close(); // No request has asked for these bytes.
    this.#received = this.#received.length > 0 ? Buffer.concat([this.#received, chunk]) : chunk;
    this.#deliver(false);
  }

  /** Resolves the request if its response is complete. ended means that no more bytes will come. */
  #deliver(ended: boolean): void {
    if (!this.#waiting) return;
    try {
      const response = parse(this.#received, ended);
      if (!response) return;
      this.#waiting.resolve(response);
    } catch (error) {
      return this.close(error as Error);
    }
    this.#waiting = undefined;
    this.#received = Buffer.alloc(0);
  }
}

// nock 15 and MSW intercept sockets too, except those that are opened in this context.
function unmocked(connect: () => Socket): Socket {
  const mocks = globalThis as { __MSW_INTERNAL_CONNECTION_CONTEXT?: { run?(connect: () => Socket): Socket } };
  return mocks.__MSW_INTERNAL_CONNECTION_CONTEXT?.run?.(connect) ?? connect();
}

function open(url: URL): Socket {
  const host = url.hostname.replace(/^\[|\]$/g, "");
  if (url.protocol === "http:") return new Socket().connect({ host, port: Number(url.port || 80) });
  return tls.connect({ host, port: Number(url.port || 443), servername: isIP(host) ? undefined : host });
}

/** Returns undefined until the response is complete. */
function parse(data: Buffer, ended: boolean): Response | undefined {
  if (!"HTTP/1.".startsWith(data.toString("latin1", 0, 7))) throw new Error("the answer is not HTTP");
  const headEnd = data.indexOf("\r\n\r\n");
  if (headEnd < 0) return undefined;
  const head = data.toString("latin1", 0, headEnd);
  const rest = data.subarray(headEnd + 4);
  const status = Number(head.slice(9, 12));
  const interim = status < 200 && status !== 101;
  if (interim) return parse(rest, ended);
  const length = statusesWithoutBody.includes(status) ? "0" : /^content-length: *(\d+)/im.exec(head)?.[1];
  const chunked = /^transfer-encoding: *chunked/im.test(head);
  // A proxy may end the body by closing the connection. If that cuts it short, it is not valid JSON.
  if (length === undefined && !chunked) return ended ? { status, text: rest.toString(), reusable: false } : undefined;
  const body = length === undefined ? chunkedBody(rest) : sizedBody(rest, Number(length));
  if (!body) return undefined;
  const closes = head.startsWith("HTTP/1.0") || /^connection: *close/im.test(head);
  return { status, text: body.text, reusable: !closes && body.end === rest.length };
}

interface Body {
  text: string;
  /** The offset of the first byte after the body. */
  end: number;
}

function sizedBody(data: Buffer, length: number): Body | undefined {
  return data.length < length ? undefined : { text: data.toString("utf8", 0, length), end: length };
}

function chunkedBody(data: Buffer): Body | undefined {
  const chunks: Buffer[] = [];
  for (let offset = 0; ; ) {
    const lineEnd = data.indexOf("\r\n", offset);
    if (lineEnd < 0) return undefined;
    const size = parseInt(data.toString("latin1", offset, lineEnd), 16);
    if (!(size >= 0)) throw new Error("the answer is not HTTP");
    const start = lineEnd + 2;
    offset = start + size + 2;
    if (offset > data.length) return undefined;
    if (size === 0) return { text: Buffer.concat(chunks).toString(), end: offset };
    chunks.push(data.subarray(start, start + size));
  }
}
