// Finds the application that a call of a timer belongs to. NestJS does not say that, and a process may have
// several, each with its own client and its own shutdown.

import { invalid } from "./arguments";
import { type Job, type Registry, Runner } from "./nest_runner";
import type { Locks } from "./types";

/** @internal */
export class Applications {
  /** The runner of each open application, with the instances of its jobs by the job's name. */
  readonly #open = new Map<Runner, Map<string, object>>();

  add(locks: Locks, registry: Registry): Runner {
    const runner: Runner = new Runner(locks, registry, () => this.#open.delete(runner));
    this.#open.set(runner, new Map());
    return runner;
  }

  /** A job's first call comes just after its application has started, which is then the first without an instance for it. */
  find({ name, instance }: Job): Runner | undefined {
    if (this.#open.size === 0) throw invalid("scheduled methods cannot run; add tickProvider() to the providers of the root module");
    const candidates = [...this.#open].filter(([runner]) => runner.hasTimer(name));
    const having = (wanted?: object) => candidates.find(([, instances]) => instances.get(name) === wanted);
    const [runner, instances] = having(instance) ?? having(undefined) ?? candidates.at(-1) ?? [];
    instances?.set(name, instance);
    return runner;
  }

  get(job: Job): Runner {
    const runner = this.find(job);
    if (!runner) throw invalid(`${job.origin} was not run here: its timer is unknown; import ScheduleModule.forRoot() only in the root module`);
    return runner;
  }
}
