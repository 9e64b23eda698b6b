// Starts the command as a child of this thread.

import { spawn } from "node:child_process";
import type { Socket } from "node:net";

import { timeLimit } from "./clock";
import { reasonIn } from "./crash";
import { UnavailableError } from "./errors";

export const startLimit = 30;
const maxLine = 1 << 20;

type Order = Record<string, unknown> & { store?: string };

/** A process that has answered its order. */
export interface Started {
  answer: string;
  exited: Promise<void>;
  /** Ends its input. */
  dismiss: () => void;
  kill: () => void;
}

export async function spawnAgent(command: string, flag: "--private" | "--reaper", cwd: string | undefined, order: Order): Promise<Started> {
  // In a session of its own, the agent gets none of the signals for the program's group.
  const child = spawn(command, ["agent", flag], { cwd, detached: true, windowsHide: true, stdio: ["pipe", "pipe", "pipe"] });
  const exited = new Promise<void>((resolve) => child.on("exit", () => resolve()));
  const kill = (): void => void child.kill("SIGKILL");
  let stopTimer: (() => void) | undefined;
  try {
    const answer = await new Promise<string>((resolve, reject) => {
      const fail = (cause: string): void => reject(new UnavailableError(`the agent ${command} did not start: ${cause}`, "no_agent"));
      child.on("error", (error: NodeJS.ErrnoException) => fail(`${error.code ?? error.message}; check that file, or set HOLDFAST_COMMAND`));
      if (child.pid === undefined) return;
      let errorOutput = "";
      child.stderr.setEncoding("utf8").on("data", (chunk: string) => {
        if (errorOutput.length < maxLine) errorOutput += chunk;
      });
      child.on("close", (code, signal) => {
        const reason = reasonIn(errorOutput, order.store ?? "");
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
      child.stdin.write(`${JSON.stringify(order)}\n`);
    });
    return { answer, exited, kill, dismiss: () => void child.stdin.destroy() };
  } catch (error) {
    if (child.pid !== undefined) kill();
    throw error;
  } finally {
    stopTimer?.();
    child.stderr?.destroy(); // A blocked program would not drain it, and the agent ignores a closed pipe.
  }
}
