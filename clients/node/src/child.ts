// The process of a private agent. It ends with its input, and so with this program.

import { spawn } from "node:child_process";
import type { Socket } from "node:net";

import { timeLimit } from "./clock";
import { findCommand } from "./command";
import type { Address } from "./connections";
import { reasonIn } from "./crash";
import { HoldfastError, UnavailableError } from "./errors";
import { program } from "./program";
import type { Problem } from "./protocol";

const startLimit = 30;
const stopLimit = 10;
const maxLine = 1 << 20;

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
  // In a session of its own, the agent gets none of the signals for the program's group.
  const child = spawn(command, ["agent", "--private"], { cwd, detached: true, windowsHide: true, stdio: ["pipe", "pipe", "pipe"] });
  const exited = new Promise<void>((resolve) => child.on("exit", () => resolve()));
  const kill = (): void => void child.kill("SIGKILL");
  let stopTimer: (() => void) | undefined;
  try {
    const line = await new Promise<string>((resolve, reject) => {
      const fail = (cause: string): void => reject(new UnavailableError(`the agent ${command} did not start: ${cause}`, "no_agent"));
      child.on("error", (error: NodeJS.ErrnoException) => fail(`${error.code ?? error.message}; check that file, or set HOLDFAST_COMMAND`));
      if (child.pid === undefined) return;
      let errorOutput = "";
      child.stderr.setEncoding("utf8").on("data", (chunk: string) => {
        if (errorOutput.length < maxLine) errorOutput += chunk;
      });
      child.on("close", (code, signal) => {
        const reason = reasonIn(errorOutput, store);
        fail(`it ended with ${signal ?? `code ${code}`}${reason && `: ${reason}`}`);
      });
      stopTimer = timeLimit(startLimit, () => fail(`it did not answer within ${startLimit} s`));
      let text = "";
      child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
        if (text.length < maxLine) text += chunk;
        if (text.includes("\n")) resolve(text);
      });
      for (const pipe of [child.stdin, child.stdout, child.stderr] as Socket[]) pipe.on("error", () => {}).unref?.(); // Bun lacks unref.
      child.unref();
      // Other users can read a process's arguments, so the URL goes through the pipe.
      child.stdin.write(`${JSON.stringify({ store, label, ...program() })}\n`);
    });
    const dismiss = (): void => void child.stdin.destroy();
    const stop = (): Promise<void> => {
      child.ref();
      dismiss();
      return exited.finally(timeLimit(stopLimit, kill));
    };
    return { address: addressIn(line, command), exited, dismiss, stop };
  } catch (error) {
    if (child.pid !== undefined) kill();
    throw error;
  } finally {
    stopTimer?.();
    child.stderr?.destroy(); // A blocked program would not drain it, and the agent ignores a closed pipe.
  }
}

function addressIn(line: string, command: string): Address {
  let answer: Partial<Address & Problem> = {};
  try {
    answer = { ...(JSON.parse(line) as object) };
  } catch {
    // This is reported below, without the text, which may repeat the URL.
  }
  const { url, token, code, error } = answer;
  if (url && token) return { url, token, remedy: "this program's private agent has ended or is paused, so try again" };
  if (code && error) throw new (code === "invalid" ? HoldfastError : UnavailableError)(error, code);
  throw new UnavailableError(`${command} did not answer as an agent does; set HOLDFAST_COMMAND to the holdfast command`, "no_agent");
}
