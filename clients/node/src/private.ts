// A store that is served by an agent of this program.

import { existsSync } from "node:fs";

import { awaitShared } from "./abort";
import { Agent } from "./agent";
import { attempt } from "./attempt";
import { type Child, startChild } from "./child";
import { HoldfastError, UnavailableError } from "./errors";
import type { RenewedLease } from "./lease";
import { labelOf } from "./program";
import type { Limits } from "./protocol";
import { stopIdleWorker } from "./renewal";
import type { Source } from "./source";

const byKey = new Map<string, PrivateStore>();

/** A store records one label for each agent, so each label needs its own. In memory, that one would have other locks. */
function keyOf(url: string, label: string | undefined): string {
  return JSON.stringify([url, isInMemory(url) ? undefined : label]);
}

function isInMemory(url: string): boolean {
  return /^\s*memory:/i.test(url);
}

export class PrivateStore implements Source {
  readonly leases = new Set<RenewedLease>();
  maxWait?: number;
  readonly #url: string;
  readonly #quiet: boolean;
  readonly label?: string;
  #cwd?: string;
  #users = 1;
  #stopped = false;
  #running?: Promise<{ agent: Agent; child: Child }>;
  #started?: Agent; // the result of #running, once it has one

  /** Returns the one store for a URL and a label, which the caller must leave. */
  static enter(url: string, label?: string): PrivateStore {
    const key = keyOf(url, label);
    const store = byKey.get(key)?.enter() ?? new PrivateStore(url, false, label);
    byKey.set(key, store);
    return store;
  }

  constructor(url: string, quiet = false, label?: string) {
    [this.#url, this.#quiet, this.label] = [url, quiet, label];
  }

  enter(): this {
    this.#users++;
    return this;
  }

  async leave(): Promise<void> {
    if (--this.#users === 0) await this.stop();
  }

  async agent(limits: Limits, mayReplace = true): Promise<Agent> {
    if (this.#stopped) throw closedError();
    // A new agent would not know these leases, and would grant their names again.
    if (!this.#running && isInMemory(this.#url) && [...this.leases].some((lease) => lease.remaining() > 0)) {
      throw new UnavailableError("the agent with this store in its memory has died; try again when its leases have ended", "no_agent");
    }
    const agent = this.#started ?? (await awaitShared((this.#running ??= this.#start()), limits.signal)).agent;
    try {
      await agent.greet(limits);
      return agent;
    } catch (error) {
      if (agent.gone && mayReplace && !limits.signal?.aborted) return this.agent(limits, false);
      throw error;
    }
  }

  #start(): Promise<{ agent: Agent; child: Child }> {
    const running = startChild(this.#url, labelOf(this), this.#folder()).then((child) => {
      const agent = new Agent(child.address, this.#quiet);
      void child.exited.then(() => {
        this.#running = this.#started = undefined;
        agent.markGone();
      });
      this.#started = agent;
      return { agent, child };
    });
    running.catch(() => (this.#running = undefined));
    return running;
  }

  // A relative path in the URL must mean the same to an agent that replaces the first one.
  #folder(): string | undefined {
    this.#cwd ??= attempt(() => process.cwd()); // If the folder was deleted, only an absolute path can work.
    return this.#cwd !== undefined && existsSync(this.#cwd) ? this.#cwd : undefined;
  }

  /** Ends the agent, whoever still uses it. */
  async stop(): Promise<void> {
    this.#stopped = true;
    const key = keyOf(this.#url, this.label);
    if (byKey.get(key) === this) byKey.delete(key);
    const running = this.#running && (await awaitShared(this.#running).catch(() => undefined));
    if (running?.agent.mayBeRecording) running.child.dismiss();
    else await running?.child.stop();
    await stopIdleWorker();
  }
}

export function closedError(): HoldfastError {
  return new HoldfastError("these locks were closed; call connect again", "closed");
}
