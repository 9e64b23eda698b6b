// Warns about explicit leases whose release seems to be forgotten. They stay renewed, because a program may rely on that.

import { after, clearTimeout } from "./clock";
import type { RenewedLease } from "./lease";
import type { Spec } from "./protocol";
import type { Source } from "./source";
import { warnOnce } from "./warnings";

const longWait = 10; // or the TTL, if that is shorter

const acquiredAt = new WeakMap<RenewedLease, number>();

const dropped = new FinalizationRegistry((lease: RenewedLease) => {
  if (lease.remaining() === 0) return;
  warnOnce(
    `the lease on ${JSON.stringify(lease.name)} was dropped without a release, and is still renewed; ` +
      "release it in a finally block, or use withLock",
  );
});

/** Watches leases that the program must end by calling release. No lease may refer to that function. */
export function watchExplicit(leases: RenewedLease[], release: () => unknown): void {
  for (const lease of leases) {
    acquiredAt.set(lease, process.uptime());
    dropped.register(release, lease);
  }
}

/** Watches a call until the returned function is called. Its wait is no error, because other code may release the lease. */
export function watchWait(spec: Spec, source: Source): () => void {
  const patience = Math.min(spec.ttl ?? longWait, longWait);
  const look = (): void => {
    const old = (lease: RenewedLease): boolean => process.uptime() - (acquiredAt.get(lease) ?? Infinity) >= patience;
    const own = [...source.leases].filter((lease) => lease.name === spec.name && old(lease));
    if (excludes(own, spec)) {
      warnOnce(`a call has long been waiting for ${JSON.stringify(spec.name)}, which this program holds itself; release the lease from acquire`);
    } else {
      timer = after(Math.max(patience, 0.1), look).unref();
    }
  };
  let timer = after(patience, look).unref();
  return () => clearTimeout(timer);
}

function excludes(leases: RenewedLease[], wanted: Spec): boolean {
  const held = leases.map((lease) => lease.origin.spec);
  if (wanted.kind === "read") return held.some(({ kind }) => kind !== "read");
  if (wanted.kind !== "permit") return held.length > 0;
  return [...held, wanted].reduce((sum, { permits = 1 }) => sum + permits, 0) > (wanted.limit ?? 0);
}
