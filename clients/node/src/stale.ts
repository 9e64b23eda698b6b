// The error for a stale token, which the fences for SQL and Redis share.

import { StaleError } from "./errors";

const epochShift = 53n;

/** Returns the error for a token below newest. The last argument says where the database keeps its tokens. */
export function staleError(name: string, token: bigint, newest: bigint, record = "the table"): StaleError {
  const epoch = newest >> epochShift;
  const remedy =
    epoch > token >> epochShift
      ? `other clients have moved to epoch ${epoch}, so use their store's URL`
      : `acquire the lock again. If new leases are stale too, ${record} has another counter's tokens: empty it in a test, or raise the epoch after a change of store`;
  return new StaleError(`stale fencing token ${token} for lock ${JSON.stringify(name)}: the database has seen ${newest}; ${remedy}`, "stale");
}
