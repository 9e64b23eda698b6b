// The process of a private agent. It ends with its input, and so with the thread that has started it.

import { isMainThread } from "node:worker_threads";

import { awaitShared } from "./abort";
import { parseJSON } from "./attempt";
import { timeLimit } from "./clock";
import { findCommand } from "./command";
import type { Address } from "./connections";
import { HoldfastError, UnavailableError } from "./errors";
import { program, workerId } from "./program";
import type { Problem } from "./protocol";
import { spawnThroughReaper } from "./reaper";
import { spawnAgent } from "./spawn";

const stopLimit = 10;

export interface Child {
  address: Address;
  exited: Promise<void>;
  /** Lets the agent exit once it has finished its writes. */
  dismiss(): void;
  /** Ends the agent, and waits for its exit. */
  stop(): Promise<void>;
}

/** Starts an agent for a store. Neither its start nor its process keeps the program alive. */
export async function startChild(store: string, label: string, cwd: string | undefined): Promise<Child> {
  const command = findCommand();
  const order = { store, label, ...program(), thread: workerId() };
  const reaped = isMainThread || cwd === undefined ? undefined : await spawnThroughReaper(command, cwd, order);
  const { answer, exited, dismiss, kill } = reaped ?? (await spawnAgent(command, "--private", cwd, order));
  const stop = (): Promise<void> => {
    dismiss();
    return awaitShared(exited).finally(timeLimit(stopLimit, kill));
  };
  try {
    return { address: addressIn(answer, command), exited, dismiss, stop };
  } catch (error) {
    kill();
    throw error;
  }
}

function addressIn(line: string, command: string): Address {
  // Other text is reported below, but not shown, because it may repeat the URL.
  const { url, token, code, error } = (parseJSON(line) ?? {}) as Partial<Address & Problem>;
  if (url && token) return { url, token, remedy: "this program's private agent has ended or is paused, so try again" };
  if (code && error) throw new (code === "invalid" ? HoldfastError : UnavailableError)(error, code);
  throw new UnavailableError(`${command} did not answer as an agent does; set HOLDFAST_COMMAND to the holdfast command`, "no_agent");
}
