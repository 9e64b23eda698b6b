// A tick that a scheduler's adapter names itself.

/** @internal withTick takes this in the place of a schedule. The fields are those of the agent's API. */
export class NamedTick {
  constructor(readonly fields: { tick: string; next: string; schedule: string; local_zone: boolean; job: string }) {}
}
