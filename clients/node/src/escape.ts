// Recognizes a stream whose data would be computed after the release.
//
// Files and finished responses look unread too. They are subclasses of Readable or byte streams, which do not count.

import { Readable } from "node:stream";

export function streamError(): TypeError {
  return new TypeError(
    "the function returned a stream, which would run after the release; " +
      "finish the stream inside the function, or if the data is ready, make the stream outside it; " +
      "see https://github.com/holdfast-go/holdfast/blob/main/docs/recipes/node.md#stream-an-answer",
  );
}

export function isLazyStream(result: unknown): boolean {
  if (typeof result !== "object" || result === null) return false;
  try {
    const prototype = Object.getPrototypeOf(result) as { [Symbol.toStringTag]?: string } | null;
    if (prototype === Readable.prototype) return isUnread(result as Readable);
    const tag = prototype?.[Symbol.toStringTag]; // The first use of the global Response loads all of fetch.
    if (tag !== "Response" && tag !== "ReadableStream") return false;
    if (hasLazyBody(prototype as object) || !finishedBodiesAreByteStreams()) return false;
    const stream = tag === "Response" ? ownBody(result as Response) : result;
    return stream instanceof ReadableStream && !stream.locked && !Readable.isDisturbed(stream as never) && !isByteStream(stream);
  } catch {
    return false; // The program's object, such as a mock, must not fail the call.
  }
}

/** A framework's own Response, such as Hono's, builds its body on demand, which is slow and changes its headers. */
function hasLazyBody(prototype: object): boolean {
  return Object.hasOwn(prototype, "body") && !Object.hasOwn(prototype, Symbol.toStringTag);
}

function isUnread(stream: Readable & { _readableState?: { ended?: boolean } }): boolean {
  const complete = stream._readableState?.ended; // No public property shows that null was pushed.
  return stream.readable && !stream.readableDidRead && !complete;
}

/** Only a result of fetch has a URL. */
function ownBody(response: Response): ReadableStream | null {
  return response.url ? null : response.body;
}

let bodiesAreByteStreams: boolean | undefined;

/** In a runtime where this is false, they cannot be told from a program's own streams. */
function finishedBodiesAreByteStreams(): boolean {
  return (bodiesAreByteStreams ??= isByteStream(new Response("text").body as ReadableStream));
}

function isByteStream(stream: ReadableStream): boolean {
  try {
    stream.getReader({ mode: "byob" }).releaseLock();
    return true;
  } catch {
    return false;
  }
}
