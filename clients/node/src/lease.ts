// A granted lease: its end and its release.

import { AsyncResource } from "node:async_hooks";

import type { Agent } from "./agent";
import { after, clearTimeout, type Instant } from "./clock";
import type { Deadline } from "./deadline";
import { HoldfastError, LostError } from "./errors";
import { emit } from "./events";
import { fence } from "./fence";
import { type Grant, hasCode, type Report, type Spec } from "./protocol";
import { type Fencer, fencerOf } from "./redis";
import { detach, recordOutcome, release } from "./release";
import { collectLosses, forgetRenewal, renewsOnEventLoop, startRenewal } from "./renewal";
import type { Loss } from "./renewer";
import type { Source } from "./source";
import type { FenceOptions, Lease } from "./types";

/** What a lease was acquired with. */
export interface Origin {
  id: string;
  spec: Spec;
  source: Source;
  agent: Agent;
  /** The process's uptime when the call began. */
  start: number;
  /** A function that runs under the lease keeps the program alive. An explicit lease does not. */
  keepAlive: boolean;
  /** The call's signal, which also ends the wait for the record of a run. */
  signal?: AbortSignal;
}

// All leases share this getter, or V8 would give each a hidden class of its own. It also works on a copy of a lease.
const signalOf = Symbol("signal");
const lazySignal = { enumerable: true, configurable: true, get: getSignal, set: replaceSignal };

/** What a program may call is a property and not a method, so that it also works on a copy. */
export class RenewedLease implements Lease {
  readonly name: string;
  readonly token: bigint;
  readonly tick?: Date;
  readonly attempt?: number;
  declare readonly signal: AbortSignal;
  readonly #origin: Origin; // private, so that a logged lease shows no secret
  readonly #deadline: Deadline;
  readonly #context = new AsyncResource("holdfast.Lease");
  readonly #start = process.uptime();
  readonly #detachable: boolean;
  #controller?: AbortController; // made on demand, like the error, because most work never looks at either
  #end?: { reason: string; code: string; error?: LostError };
  #handle?: Promise<string>; // set from the moment of detach
  #released?: Promise<LostError | undefined>;
  #timer?: NodeJS.Timeout;
  #interrupted = false;
  #over = false;

  constructor(origin: Origin, grant: Grant, sent: Instant) {
    const { id, spec, source, agent } = (this.#origin = origin);
    this.name = grant.name ?? spec.name;
    Object.defineProperty(this, "signal", lazySignal);
    this.#detachable = grant.detachable ?? false;
    this.token = BigInt(grant.token);
    this.tick = grant.tick ? new Date(grant.tick) : undefined;
    this.attempt = grant.attempt;
    const onLoss = (loss: Loss): void => this.#finish(loss.error, loss.code);
    this.#deadline = startRenewal({ id, address: agent.address, grant, sent }, renewsOnEventLoop(spec), onLoss);
    if (spec.progress_timeout) this.#deadline.expectProgress(spec.progress_timeout);
    source.enter().leases.add(this);
    emit({ type: "acquired", name: this.name, token: this.token }, origin.start);
    this.#watch();
  }

  get tokens(): ReadonlyMap<string, bigint> {
    return new Map([[this.name, this.token]]);
  }

  get origin(): Origin {
    return this.#origin;
  }

  readonly check = (): void => {
    const loss = this.#loss();
    if (loss) throw loss;
  };

  readonly progress = (): void => {
    const timeout = this.#origin.spec.progress_timeout;
    if (timeout) this.#deadline.expectProgress(timeout);
    this.check();
  };

  readonly remaining = (): number => {
    const left = this.#deadline.left();
    if (left > 0 || this.#end) return left;
    collectLosses();
    if (this.#deadline.isStalled()) this.#finish("it has reported no progress within its progressTimeoutMs", "no_progress");
    else if (this.#deadline.isFinal()) this.#finish("it has reached its maxHoldMs", "max_hold");
    else this.#finish("it was not renewed in time, so another owner may have the lock", "expired");
    return 0;
  };

  readonly markInterrupted = (): void => {
    this.#interrupted = true;
  };

  readonly fence = (connection: object, options?: FenceOptions): Promise<void> =>
    fence(connection, this.#origin.spec.kind, this, options);

  readonly [signalOf] = (): AbortSignal => this.#signal();

  readonly [fencerOf] = (): Fencer => ({ kind: this.#origin.spec.kind, lease: this });

  readonly detach = async (): Promise<string> => {
    if (this.#handle) return this.#handle;
    if (!this.#detachable) {
      throw new HoldfastError("this lease cannot be detached; that needs a mutex, and neither ZooKeeper nor Redlock", "invalid");
    }
    this.check();
    // The signal's listeners may already release the lease, and the request must follow its end.
    this.#handle = Promise.resolve().then(() => this.#handOver());
    this.#finish("it was detached", "detached");
    return this.#handle;
  };

  async #handOver(): Promise<string> {
    try {
      const handle = await detach(this.#origin.agent, this.#origin.id);
      this.#conclude("released", "detached");
      return handle;
    } catch (error) {
      this.#conclude("lost", error instanceof HoldfastError ? error.code : "unavailable");
      throw error;
    }
  }

  /** Ends the lease as if the store had lost it, and frees its name. */
  async lose({ warn }: { warn: boolean }): Promise<void> {
    this.#finish("a test has taken it away", "lost", warn);
    await this.settle(false);
  }

  /** Tells the agent how the work has ended, unless that was done. Returns the loss of the lease, if there was one. */
  async settle(succeeded: boolean, details?: string): Promise<LostError | undefined> {
    if (this.#handle) {
      await this.#handle.catch(() => {}); // The caller of detach gets that error.
      return undefined;
    }
    const loss = this.#loss();
    const report: Report = { outcome: !succeeded || loss ? "failed" : this.#interrupted ? "interrupted" : "succeeded", details };
    if (this.#deadline.isStalled() && this.#origin.agent.features.includes("stall")) report.no_progress = true;
    // The signal's listeners may call this again, so the result is set before the lease ends.
    this.#released ??= Promise.resolve().then(() => this.#release(report, loss));
    this.#finish("it was released", "released");
    return this.#released;
  }

  async #release(report: Report, loss: LostError | undefined): Promise<LostError | undefined> {
    const { id, spec, source, agent, signal } = this.#origin;
    source.enter();
    try {
      await (spec.kind === "once" ? recordOutcome(agent, id, report, signal) : release(agent, id, report));
    } catch (error) {
      if (error instanceof LostError && hasCode(error, "lost", "revoked", "max_hold")) {
        loss = this.#lostError(error.message, error.code);
      }
      // The work is done, and an error might make the program repeat it.
      if (!loss) this.#warnUnconfirmed(error);
    }
    this.#conclude(loss ? "lost" : "released", loss?.code);
    void source.leave();
    return loss;
  }

  #warnUnconfirmed(cause: unknown): void {
    const name = JSON.stringify(this.name);
    const isRun = this.#origin.spec.kind === "once";
    const what = isRun ? `the outcome was not confirmed, so ${name} may run again` : `the release of ${name} was not confirmed`;
    process.emitWarning(`${what}: ${String(cause)}`, "HoldfastWarning");
  }

  #conclude(type: "released" | "lost", code: string | undefined): void {
    if (this.#over) return;
    this.#over = true;
    emit({ type, name: this.name, token: this.token, code }, this.#start);
    void this.#origin.source.leave();
  }

  // Timers do not count a suspend, so this looks at the clock each second.
  #watch(): void {
    const left = this.remaining();
    if (left === 0) return;
    this.#timer = after(Math.min(left, 1), () => this.#watch());
    if (!this.#origin.keepAlive) this.#timer.unref();
  }

  #describeEnd(reason: string): string {
    return `the lease on ${JSON.stringify(this.name)} has ended: ${reason}`;
  }

  #lostError(reason: string, code: string): LostError {
    return new LostError(this.#describeEnd(reason), code);
  }

  /** Returns why the lease has ended, if it has. */
  #loss(): LostError | undefined {
    return this.remaining() > 0 ? undefined : this.#endError();
  }

  #endError(): LostError | undefined {
    return this.#end && (this.#end.error ??= this.#lostError(this.#end.reason, this.#end.code));
  }

  #signal(): AbortSignal {
    if (!this.#controller) {
      this.#controller = new AbortController();
      if (this.#end) this.#controller.abort(this.#endError());
    }
    return this.#controller.signal;
  }

  // A program may mean to reach its maxHoldMs in every turn, so that gets no warning.
  #finish(reason: string, code: string, warn = code !== "max_hold"): void {
    if (this.#end) return;
    this.#end = { reason, code };
    this.#deadline.end();
    forgetRenewal(this.#origin.id);
    this.#origin.source.leases.delete(this);
    clearTimeout(this.#timer);
    // The signal's listeners must not seem to run under the lease of whoever noticed the end.
    this.#context.runInAsyncScope(() => {
      this.#controller?.abort(this.#endError());
      if (code === "released" || this.#handle) return;
      if (warn) process.emitWarning(this.#describeEnd(reason), "HoldfastWarning");
      this.#conclude("lost", code);
    });
  }
}

function getSignal(this: RenewedLease): AbortSignal {
  return this[signalOf]();
}

// A program's test may do this.
function replaceSignal(this: object, value: unknown): void {
  Object.defineProperty(this, "signal", { value, writable: true });
}
