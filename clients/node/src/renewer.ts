// Renews leases on connections of its own. It works in any thread, and keeps none alive.

import { after, clearTimeout, fineTime, type Instant, now } from "./clock";
import { type Address, Connections } from "./connections";
import type { Deadline } from "./deadline";
import { type Grant, type Problem, type Reply, retryDelay } from "./protocol";

// Renewals do not reach the store, and they bring the news of a loss, so a batch is sent often.
const longestInterval = 1;
const maxOpen = 4;
const maxBatch = 10_000;
const longestTimeout = 3600; // A URL can set a TTL that no timer could count.

/** A lease to renew until its deadline has passed or was ended. */
export interface Order {
  id: string;
  token: string;
  address: Address;
  /** For how long its grant was valid, and when that was requested, by the fine clock. */
  valid: number;
  sent: number;
  deadline: Deadline;
}

/** The agent's reason for the end of a lease. */
export type Loss = Problem & { id: string };

interface Member extends Order {
  /** The agent has answered the news of its stall. */
  told?: boolean;
}

export class Renewer {
  readonly #groups = new Map<string, Group>();

  /** report is called before the deadline of a lost lease is ended. */
  constructor(private readonly report: (loss: Loss) => void) {}

  add(order: Order): void {
    const key = `${order.address.url} ${order.address.token}`;
    const group = this.#groups.get(key) ?? new Group(order.address, this.report, () => this.#groups.delete(key));
    this.#groups.set(key, group);
    group.add(order);
  }
}

/** A stalled lease is no longer renewed, but the agent should hear of that. */
function needsRequest({ deadline, told }: Member, at: Instant): boolean {
  if (deadline.left(at) > 0) return true;
  return deadline.isStalled() && !told && deadline.grantedFor(at) > 0;
}

/** The leases at one agent, which one request renews. */
class Group {
  #members: Member[] = [];
  #open: AbortController[] = []; // the requests without a reply, oldest first
  #timer?: NodeJS.Timeout;
  #due = Infinity;
  #connections?: Connections;

  constructor(
    private readonly address: Address,
    private readonly report: (loss: Loss) => void,
    private readonly onEmpty: () => void,
  ) {}

  add(member: Member): void {
    this.#members.push(member);
    this.#renewBy(member.sent + this.#interval(member.valid));
  }

  #interval(valid: number): number {
    return Math.max(Math.min(valid / 3, longestInterval), retryDelay);
  }

  #renewBy(due: number): void {
    if (due >= this.#due) return;
    clearTimeout(this.#timer);
    this.#due = due;
    this.#timer = after(due - fineTime(), () => this.#renew()).unref();
  }

  #renew(): void {
    const at = now();
    let [shortest, longest] = [Infinity, 0];
    this.#members = this.#members.filter((member) => needsRequest(member, at));
    for (const { deadline } of this.#members) {
      const left = deadline.grantedFor(at);
      if (!deadline.isFinal()) shortest = Math.min(shortest, left);
      longest = Math.max(longest, left);
    }
    if (this.#members.length === 0) {
      this.#abort(this.#open.length);
      this.#connections?.close();
      return this.onEmpty();
    }
    this.#due = Infinity;
    this.#renewBy(at.fine + this.#interval(shortest));
    // The older requests stay, because a slow agent answers those first.
    if (this.#open.length >= maxOpen) this.#open.pop()?.abort();
    // An agent has no more leases than fit into a batch, so any older ones have ended there.
    void this.#request(this.#members.slice(-maxBatch), Math.min(longest, longestTimeout));
  }

  /** Gives up the oldest requests. */
  #abort(count: number): void {
    for (const request of this.#open.splice(0, count)) request.abort();
  }

  async #request(members: Member[], timeout: number): Promise<void> {
    const request = new AbortController();
    this.#open.push(request);
    const replies = await this.#send(members, timeout, request.signal).catch(() => undefined);
    const index = this.#open.indexOf(request);
    if (index < 0) return;
    this.#open.splice(index, 1);
    if (replies?.length !== members.length) return this.#renewBy(fineTime() + 2 * retryDelay);
    this.#abort(index);
    const at = now();
    members.forEach(({ id, token, deadline }, i) => {
      const { status, body, sent } = replies[i];
      if (deadline.isStalled() && status !== 200) members[i].told = true;
      if (deadline.left(at) === 0) return; // A reply never revives a lease.
      if (status === 200 && body?.token === token) {
        deadline.extend(body as Grant, sent);
      } else if (status === 410 && body?.code && body.error) {
        this.report({ id, code: body.code, error: body.error });
        deadline.end();
      }
    });
  }

  async #send(members: Member[], timeout: number, signal: AbortSignal): Promise<Reply<Grant>[] | undefined> {
    const connections = (this.#connections ??= new Connections(this.address, 1));
    const request = { method: "POST", path: "/v1/batch", ids: members.map(({ id }) => id), timeout, signal, background: true };
    const body = JSON.stringify({ requests: members.map(({ id, deadline }) => ({ op: deadline.isStalled() ? "stall" : "renew", id })) });
    const reply = await connections.send<{ replies: Reply<Grant>[] }>({ ...request, body });
    return reply.body?.replies?.map((each) => ({ ...each, sent: reply.sent }));
  }
}
