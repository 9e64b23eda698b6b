// Runs the scheduled methods of one NestJS application.

import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

import { HoldfastError, NotDueError } from "./errors";
import { latestTick, Multiples } from "./nest_ticks";
import { NamedTick } from "./tick";
import type { Lease, Locks, TickOptions } from "./types";

/** The part of Luxon's DateTime that is needed. */
interface ZonedTime {
  zoneName: string;
  toMillis(): number;
  plus(milliseconds: number): ZonedTime;
}

interface CronJob {
  cronTime: { source: unknown; getNextDateFrom(start: ZonedTime): ZonedTime };
  nextDate(): ZonedTime;
}

/** @internal NestJS's SchedulerRegistry. */
export interface Registry {
  doesExist(type: "cron" | "interval", name: string): boolean;
  getCronJob(name: string): CronJob;
  getInterval(name: string): { _destroyed?: boolean };
}

/** @internal */
export interface Job {
  name: string;
  /** The class and the method, which tell two jobs of one name apart. */
  origin: string;
  /** The object that has the method. Each application of a process has its own. */
  instance: object;
  options: TickOptions;
  work: (lease: Lease) => unknown;
}

interface Tick {
  time: number;
  next: number;
  schedule: string;
  localZone?: boolean;
}

/** @internal */
export class Runner {
  readonly #locks: Pick<Locks, "withTick">;
  readonly #registry: Registry;
  readonly #stop = new AbortController();
  readonly #calls = new Set<Promise<unknown>>();
  readonly #intervals = new Map<string, Multiples>();

  constructor(locks: Pick<Locks, "withTick">, registry: Registry, readonly onApplicationShutdown: () => void) {
    [this.#locks, this.#registry] = [locks, registry];
    setMaxListeners(0, this.#stop.signal);
  }

  /** NestJS calls this at shutdown. A run that the exit cut short would block its job for a TTL. */
  async onModuleDestroy(): Promise<void> {
    this.#stop.abort();
    await Promise.allSettled(this.#calls);
  }

  hasTimer(name: string): boolean {
    return this.#registry.doesExist("cron", name) || this.#registry.doesExist("interval", name);
  }

  /** Every call names the latest tick, also one by fireOnTick or by the timer of a second ScheduleModule.forRoot(). */
  async fireCron(job: Job, localZone: boolean): Promise<void> {
    const timer = this.#registry.getCronJob(job.name);
    // The timer's own arithmetic has its dialect, its zone, and any change by setTime.
    const zoned = timer.nextDate();
    const next = (time: number): number => timer.cronTime.getNextDateFrom(zoned.plus(time - zoned.toMillis())).toMillis();
    const time = latestTick(next, Date.now());
    await this.#runTick(job, { time, next: next(time), schedule: `${zoned.zoneName} ${String(timer.cronTime.source)}`, localZone });
  }

  async fireInterval(job: Job, every: number): Promise<void> {
    const multiples = this.#intervals.get(job.name) ?? new Multiples(every);
    this.#intervals.set(job.name, multiples);
    const runs = multiples.take(Date.now()).map(async (time) => {
      await sleep(Math.max(time - Date.now(), 0), undefined, { ref: false }); // The interval's own timer keeps the process alive.
      if (this.#isActive(job.name)) await this.#runTick(job, { time, next: time + every, schedule: `every ${every / 1000}s` });
    });
    for (const result of await Promise.allSettled(runs)) {
      if (result.status === "rejected") throw result.reason;
    }
  }

  /** Programs stop an interval with deleteInterval or with clearInterval. */
  #isActive(name: string): boolean {
    return this.#registry.doesExist("interval", name) && !this.#registry.getInterval(name)._destroyed;
  }

  async #runTick(job: Job, { time, next, schedule, localZone = false }: Tick): Promise<void> {
    const { signal } = this.#stop;
    if (signal.aborted) return;
    const iso = (ms: number): string => new Date(ms).toISOString();
    const tick = new NamedTick({ tick: iso(time), next: iso(next), schedule, local_zone: localZone, job: job.origin });
    // With waitForCompletion, a wait until the next tick would make this replica skip that one too.
    const waitMs = Math.max(next - Date.now() - Math.min((next - time) / 10, 1000), 1);
    let started = false; // The work may be refused another lock.
    const work: Job["work"] = (lease) => {
      started = true;
      return job.work(lease);
    };
    const call = this.#locks.withTick(job.name, tick as never, work, { ...job.options, waitMs, signal });
    this.#calls.add(call);
    try {
      await call;
    } catch (error) {
      if (started) throw error;
      if (!signal.aborted && !(error instanceof NotDueError)) throw notRun(job, error);
    } finally {
      this.#calls.delete(call);
    }
  }
}

function notRun(job: Job, error: unknown): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const cause = error.message.replace("with CRON_TZ=ZONE before the schedule", "with the option timeZone");
  return new HoldfastError(`${job.origin} was not run here: ${cause}`, error.code);
}
