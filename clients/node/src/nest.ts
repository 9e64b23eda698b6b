// Decorators that make the replicas of a NestJS program run each tick once.

import { invalid } from "./arguments";
import { locksOn, standIns } from "./locks";
import { Applications } from "./nest_apps";
import type { Job, Registry } from "./nest_runner";
import { parseOptions } from "./options";
import { type Source, sourceInEnvironment } from "./source";
import type { Lease, Locks, TickOptions } from "./types";

/** The options of a scheduled method's lock. */
export type NestTickOptions = Pick<TickOptions, "ttlMs" | "maxHoldMs" | "attempts">;

/** The module `@nestjs/schedule`, which this package does not import. */
interface ScheduleModule<CronOptions> {
  Cron(this: void, expression: string, options?: CronOptions): MethodDecorator;
  Interval(this: void, name: string, ms: number): MethodDecorator;
  Timeout(this: void, ms: number): MethodDecorator;
  SchedulerRegistry: unknown;
}

/** A part of NestJS's provider. As an interface, it would break the declarations of a program that exports tickProvider. */
type Factory<T> = {
  /* eslint-disable @typescript-eslint/no-explicit-any */
  inject?: any[];
  useFactory: (...dependencies: any[]) => T | Promise<T>;
  /* eslint-enable */
};

/**
 * A decorated method gets the lease as its argument. The order of its decorators does not matter, and a direct
 * call of it takes no lock. fireOnTick runs the latest tick, unless that has run. A tick waits for an earlier run
 * or for the store until shortly before the next tick. NestJS logs a tick that fails or cannot start.
 * Shutdown waits for the runs in progress.
 */
export interface NestSchedule<CronOptions> {
  /** Like NestJS's Cron. The name is required, because it is also the job's name in the store. */
  Cron(this: void, expression: string, options: CronOptions & NestTickOptions & { name: string }): MethodDecorator;

  /** Like NestJS's Interval, but it counts from 1970 in UTC, and not from the program's start. */
  Interval(this: void, name: string, ms: number, options?: NestTickOptions): MethodDecorator;

  /**
   * Returns the provider that the root module must list. The factory returns a client from connect.
   * The default uses HOLDFAST_AGENT or HOLDFAST_STORE.
   */
  tickProvider(this: void, locks?: Factory<Locks>): Factory<unknown> & { provide: symbol };
}

const longestTimer = 2 ** 31 - 1;

/** Takes the module `@nestjs/schedule`, and returns decorators that run each tick on one replica. */
export function forNest<CronOptions>(schedule: ScheduleModule<CronOptions>): NestSchedule<CronOptions> {
  const apps = new Applications();
  return {
    Cron(expression, given) {
      const { ttlMs, maxHoldMs, attempts, ...options } = given ?? {};
      if (typeof expression !== "string") throw invalid("a date has no following tick; use a cron expression");
      const { timeZone, utcOffset } = options as { timeZone?: unknown; utcOffset?: unknown };
      const localZone = (timeZone ?? utcOffset ?? undefined) === undefined;
      return decorator(options.name, { ttlMs, maxHoldMs, attempts }, [
        [schedule.Cron(expression, options as CronOptions), (job) => apps.get(job).fireCron(job, localZone)],
        [schedule.Timeout(0), (job) => void apps.find(job)], // A missing provider must show long before a nightly tick.
      ]);
    },

    Interval(name, ms, options = {}) {
      const decorate = decorator(name, options, [
        [schedule.Interval(name, ms), (job) => apps.get(job).fireInterval(job, ms)],
        [schedule.Timeout(0), (job) => apps.find(job)?.fireInterval(job, ms)], // The first multiple comes before the interval's first call.
      ]);
      if (!Number.isInteger(ms) || ms < 1 || ms > longestTimer) throw invalid("an interval must be whole milliseconds, up to 24 days");
      return decorate;
    },

    tickProvider: ({ inject = [], useFactory } = { useFactory: defaultLocks }) => ({
      provide: Symbol("holdfast"),
      inject: [schedule.SchedulerRegistry, ...(inject as unknown[])],
      useFactory: async (registry: Registry, ...dependencies: unknown[]) => apps.add(await useFactory(...dependencies), registry),
    }),
  };
}

function defaultLocks(): Locks {
  const source = (): Source => standIns.at(-1) ?? sourceInEnvironment();
  source(); // It fails if the environment names no store.
  return locksOn(source);
}

type Trigger = [decorate: MethodDecorator, fire: (job: Job) => unknown];

/** Gives the class a further method for each trigger, so that the decorated one stays as it is. */
function decorator(name: unknown, options: NestTickOptions, triggers: Trigger[]): MethodDecorator {
  if (typeof name !== "string" || !name) {
    throw invalid('a job needs the same name on all replicas; give one, as in @Cron("0 3 * * *", { name: "report" }) or @Interval("poll", 5000)');
  }
  parseOptions(options, ["ttlMs", "maxHoldMs", "attempts"]);
  return (prototype, key) => {
    if (typeof prototype === "function") throw invalid(`NestJS does not schedule the static method ${String(key)}; remove static`);
    const origin = `${prototype.constructor.name}.${String(key)}`;
    hideInheritedTriggers(prototype, key);
    for (const [i, [decorate, fire]] of triggers.entries()) {
      const added = `${String(key)} (${name} ${i})`;
      const descriptor = {
        value(this: Record<typeof key, (lease: Lease) => unknown>): unknown {
          return fire({ name, origin, instance: this, options, work: (lease) => this[key](lease) });
        },
      };
      decorate(prototype, added, descriptor);
      Object.defineProperty(prototype, added, descriptor);
    }
  };
}

/** An overriding method with a schedule of its own would otherwise also run on that of its base class. */
function hideInheritedTriggers(prototype: object, key: string | symbol): void {
  for (let base = Reflect.getPrototypeOf(prototype); base; base = Reflect.getPrototypeOf(base)) {
    const inherited = Object.getOwnPropertyNames(base).filter((added) => added.startsWith(`${String(key)} (`));
    for (const added of inherited) Reflect.defineProperty(prototype, added, { configurable: true });
  }
}
