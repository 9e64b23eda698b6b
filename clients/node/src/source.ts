// Decides which agent serves a call.

import { Agent } from "./agent";
import { HoldfastError, UnavailableError } from "./errors";
import type { RenewedLease } from "./lease";
import { PrivateStore } from "./private";
import type { Limits } from "./protocol";

/** A source stands for one store, whose agent may be replaced. */
export interface Source {
  /** The leases that have not ended. */
  readonly leases: Set<RenewedLease>;
  /** The limit on all waits for a lock, in seconds. Only the store of a test has one. */
  readonly maxWait?: number;
  /** What operators should see with its locks, in the place of HOLDFAST_LABEL. */
  readonly label?: string;
  /** Returns an agent that is ready for requests. */
  agent(limits: Limits): Promise<Agent>;
  /** These count the clients, calls and leases. A private agent stops when the last has left. */
  enter(): this;
  leave(): Promise<void>;
}

const remedy = "start this program with: holdfast agent -- node app.js";

/** The agent in HOLDFAST_AGENT, which other programs may use too. */
class SharedAgent implements Source {
  readonly leases = new Set<RenewedLease>();
  #current?: { variables: string; agent: Agent };

  enter(): this {
    return this;
  }

  async leave(): Promise<void> {}

  async agent(limits: Limits): Promise<Agent> {
    const [address, token] = [variable("HOLDFAST_AGENT"), variable("HOLDFAST_AGENT_TOKEN")];
    const variables = `${address} ${token}`;
    if (this.#current?.variables !== variables) this.#current = { variables, agent: agentAt(address, token) };
    const { agent } = this.#current;
    await agent.greet(limits);
    return agent;
  }
}

function agentAt(address: string, token: string): Agent {
  const url = address.includes("://") ? address : `http://${address}`;
  if (!URL.canParse(url) || !["http:", "https:"].includes(new URL(url).protocol)) {
    throw new HoldfastError("HOLDFAST_AGENT is not an address like http://127.0.0.1:7421", "invalid");
  }
  if (!/^[!-~]+$/.test(token)) {
    throw new HoldfastError("HOLDFAST_AGENT_TOKEN is missing or invalid; set it to the agent's token", "unauthorized");
  }
  return new Agent({ url, token, remedy });
}

function variable(name: string): string {
  return (process.env[name] ?? "").trim();
}

const sharedAgent = new SharedAgent();
let named: { url: string; store: PrivateStore } | undefined;

/** Returns the source that the environment names now. */
export function sourceInEnvironment(): Source {
  if (variable("HOLDFAST_AGENT")) return sharedAgent;
  const url = process.env.HOLDFAST_STORE ?? "";
  if (!url.trim()) {
    throw new UnavailableError(
      "neither HOLDFAST_STORE nor HOLDFAST_AGENT is set; set HOLDFAST_STORE to a server's URL, or to sqlite: " +
        `for the locks of this machine, or call connect(url), or ${remedy}`,
      "no_agent",
    );
  }
  if (named?.url !== url) {
    void named?.store.leave();
    named = { url, store: PrivateStore.enter(url) };
  }
  return named.store;
}
