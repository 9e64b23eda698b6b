import { basename } from "node:path";

/** Returns what operators see of this process. */
export function program(): { program: string; pid: number } {
  return { program: basename(process.argv[1] ?? process.argv0), pid: process.pid };
}

/** Returns the label of the module's functions, and of a client that has none of its own. */
export function labelInEnvironment(): string {
  return process.env.HOLDFAST_LABEL ?? "";
}
