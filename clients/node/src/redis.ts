// Fencing one Redis command, with the keys and the script of Go's redisfence.

import { invalid } from "./arguments";
import { HoldfastError } from "./errors";
import type { Kind } from "./protocol";
import { redisOn } from "./redis_libraries";
import { staleError } from "./stale";
import type { Hold } from "./types";

declare const REDIS_GUARD: { script: string; keyCheck: string; plainNames: string }; // build.mjs reads it from the Go package.

/** These commands can use no key but their first argument. */
const plainCommands = new Set(REDIS_GUARD.plainNames.split(/\s+/));

/** @internal The key of a lease's method that returns its Fencer. It is the same in each copy of this package. */
export const fencerOf = Symbol.for("holdfast.fencer");

/** @internal */
export interface Fencer {
  kind: Kind;
  lease: Pick<Hold, "tokens" | "check">;
}

// This is no method, because a new member of Lease would break the fakes in programs' tests.

/**
 * Runs a command on one key through a client of ioredis or node-redis, and returns the reply as Redis
 * sends it. Use it for reads too, and only for reads with a read lease. Instead of running the command,
 * it throws LostError if the lease has ended, or StaleError if a later holder has used the key.
 * A command that would use another key or database, such as RENAME or MOVE, is "invalid".
 *
 * The reply is that of a script: HGETALL gives a flat list, and SET gives OK. An integer is exact only
 * below 2^53; beyond that, the call fails with the code "inexact" after the command has run. The command
 * cannot block, and takes fewer than 8,000 arguments. If the library resends a command whose reply was
 * lost, INCR can count twice, and StaleError can follow a first copy that has run.
 *
 * A read lease is checked only against writers. A lease on several names is "invalid", like a
 * semaphore's; nest a lock for each name, always in the same order. On a cluster, a key with "}" needs a
 * hash tag, or its tokens would be in another slot.
 *
 * For bytes, give ioredis a command such as "getBuffer", and use withTypeMapping in node-redis. A
 * keyPrefix counts as part of the key, and works only if the full key has a hash tag, as in
 * `app:{stock}:42`. Otherwise the call fails with "invalid"; pass a client without a prefix, and the full
 * key.
 */
export async function fenceRedis(
  lease: Hold,
  client: object,
  command: string,
  key: string | Uint8Array,
  ...args: (string | number | bigint | Uint8Array)[]
): Promise<unknown> {
  const fencer = (lease as { [fencerOf]?: () => Fencer } | undefined)?.[fencerOf]?.();
  if (!fencer) throw new TypeError('the first argument must be a lease, as in fenceRedis(lease, client, "GET", key)');
  if (fencer.kind === "permit") throw invalid("a fence would reject valid holders of a semaphore; use a lock");
  const [[name, token], ...others] = fencer.lease.tokens;
  if (others.length > 0) {
    throw invalid("a Redis command cannot be fenced with several names; nest a lock for each name, and fence each key with the lease of its own lock");
  }
  if (typeof command !== "string") throw new TypeError('the command must be a string, such as "GET"');
  const redis = redisOn(client);
  const shortKey = encode(key);
  const hash = tokenKey(Buffer.concat([redis.prefix, Buffer.from(shortKey)]));
  const keys = [shortKey, withoutPrefix(hash, redis.prefix)];
  const rest = [...args.map(encode), name, String(token), fencer.kind === "read" ? "r" : "w"];
  fencer.lease.check(); // There is no check afterwards, because the command has then run.
  try {
    // The whole script is never unknown to a server, and concurrent commands keep their order.
    return exact(command, await redis.eval(scriptFor(command), keys, command, rest));
  } catch (error) {
    const message = String((error as Error | undefined)?.message);
    const otherKeys = /^HFKEYS (.+)/.exec(message)?.[1];
    if (otherKeys) throw invalid(otherKeys);
    const newest = /^HFSTALE (\d+)/.exec(message)?.[1];
    throw newest ? staleError(name, token, BigInt(newest), `the hash ${JSON.stringify(hash.toString())}`) : error;
  }
}

function scriptFor(command: string): string {
  const name = command.replace(/Buffer$/, "").toUpperCase();
  return plainCommands.has(name) ? REDIS_GUARD.script : REDIS_GUARD.keyCheck + REDIS_GUARD.script;
}

/** A client may be set to return integers as text, so only the command tells them from stored text. */
function exact(command: string, reply: unknown): unknown {
  const counts = /^(INCR|INCRBY|DECR|DECRBY|HINCRBY|BITFIELD|BITFIELD_RO)(Buffer)?$/i.test(command);
  const integers = [reply].flat().filter((value) => counts || typeof value === "number");
  if (!integers.some((value) => Math.abs(Number(value)) > Number.MAX_SAFE_INTEGER)) return reply;
  throw new HoldfastError("the command has run, but Redis rounds a script's integers from 2^53 on; read the value as text", "inexact");
}

/** The libraries disagree about other values: ioredis sends undefined as "", and node-redis refuses a number. */
function encode(value: unknown): string | Buffer {
  if (typeof value === "string" || typeof value === "number" || typeof value === "bigint") return String(value);
  if (ArrayBuffer.isView(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  const type = value === null ? "null" : Array.isArray(value) ? "array" : typeof value;
  throw new TypeError(`a key or an argument has the type ${type}; pass strings, numbers, bigints or Buffers, as in "SET", key, value, "EX", 60`);
}

/** Returns the name of the hash with the tokens for a key. It is a stored format. */
function tokenKey(key: Buffer): Buffer {
  const bytes = key.toString("latin1");
  return Buffer.from(/^[^{]*\{[^}]+\}/.test(bytes) ? `${bytes}:hf:fence` : `{${bytes}}:hf:fence`, "latin1");
}

/** Returns what a client must be given, so that it arrives at the hash by adding its prefix. */
function withoutPrefix(hash: Buffer, prefix: Buffer): Buffer {
  if (hash.subarray(0, prefix.length).equals(prefix)) return hash.subarray(prefix.length);
  throw invalid(
    `a client with the keyPrefix ${JSON.stringify(prefix.toString())} cannot reach this key's tokens, which are in ${JSON.stringify(hash.toString())}; ` +
      "pass a client without a prefix, and the full key",
  );
}
