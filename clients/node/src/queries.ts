// The calls that only read.

import { invalid, nameFrom, optionsFrom, signalFrom } from "./arguments";
import { hasCode, longestWait } from "./protocol";
import type { Source } from "./source";
import type { Holder, Leader, Locks } from "./types";

export async function leader(source: () => Source, name: string, options: Parameters<Locks["leader"]>[1]): Promise<Leader | undefined> {
  const query = new URLSearchParams({ name: nameFrom(name) });
  const { after, signal } = optionsFrom(options, ["after", "signal"]);
  if (after !== undefined) query.set("token", tokenFrom(after));
  const { token, value } = await get<{ token: string; value: string }>(source(), `/v1/leader?${query.toString()}`, "token", signalFrom(signal));
  return token === "0" ? undefined : { value, token: BigInt(token) };
}

function tokenFrom(after: bigint | number): string {
  const token = String(after);
  if (!/^[+-]?\d+$/.test(token)) throw invalid("after must be the token of a leader, or 0n for none");
  if (typeof after === "number" && !Number.isSafeInteger(after)) throw invalid("after is a number that may have been rounded; pass the token as a bigint");
  return token;
}

export async function holders(source: () => Source, name: string, options: Parameters<Locks["holders"]>[1]): Promise<Holder[]> {
  const query = new URLSearchParams({ name: nameFrom(name) });
  const { signal } = optionsFrom(options, ["signal"]);
  return (await get<{ holders: Holder[] }>(source(), `/v1/holders?${query.toString()}`, "holders", signalFrom(signal))).holders;
}

async function get<T>(source: Source, path: string, field: keyof T & string, signal?: AbortSignal): Promise<T> {
  const limits = { timeout: longestWait, signal };
  source.enter();
  try {
    const agent = await source.agent(limits);
    return await agent.get<T>(path, field, signal).catch(async (error: unknown) => {
      if (!agent.gone || !hasCode(error, "no_agent")) throw error;
      return (await source.agent(limits)).get<T>(path, field, signal);
    });
  } finally {
    void source.leave();
  }
}
