// Refuses a call that would wait for the functions that enclose it.

import { HeldError, HoldfastError } from "./errors";
import type { RenewedLease } from "./lease";
import type { Spec } from "./protocol";
import type { Source } from "./source";

const sharingRemedy = "; pass the lease to an inner function that does not lock";
const backgroundRemedy = "; start a task that the function does not await through an AsyncLocalStorage.snapshot() from outside any lock";

export function refuseNested(wanted: Spec, source: Source, enclosing: RenewedLease[]): void {
  const own = enclosing.filter((lease) => lease.name === wanted.name && lease.origin.source === source);
  const conflict = conflictOf(wanted, own.map((lease) => lease.origin.spec));
  if (!conflict) return;
  const type = wanted.wait === 0 ? HeldError : HoldfastError;
  throw new type(conflict + backgroundRemedy, "deadlock");
}

/** Returns why the call cannot get its name while the others hold it, or undefined if it can. */
function conflictOf(wanted: Spec, held: Spec[]): string | undefined {
  if (held.length === 0) return undefined;
  const name = JSON.stringify(wanted.name);
  const onlyPermits = [wanted, ...held].every(({ kind }) => kind === "permit");
  if (!onlyPermits) {
    const exclusive = held.some(({ kind }) => kind !== "read" && kind !== "permit");
    const sufficient = exclusive || wanted.kind === "read";
    return `this code already runs under ${name}, and would wait for itself${sufficient ? sharingRemedy : ""}`;
  }
  const { permits = 1, limit = 0 } = wanted;
  const sameLimit = held.filter((each) => each.limit === limit); // The store reports a mismatch.
  const taken = sameLimit.reduce((sum, each) => sum + (each.permits ?? 1), 0);
  if (taken === 0 || taken + permits <= limit) return undefined;
  return (
    `this code already runs under ${taken} of the ${limit} permits of ${name}, and would wait for itself to get ${permits} more; ` +
    "ask for all of them in one call, or raise the limit"
  );
}
