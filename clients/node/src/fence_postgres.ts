// How a fence on PostgreSQL proves that it is in a transaction, without the two statements of a savepoint.

import type { Transaction } from "./transaction";

// This names a transaction by its session and its start. The number from txid_current would fail on
// a replica behind a proxy, and a local setting can make a proxy pin its connection.
const transactionID = "concat(pg_backend_pid(), '-', (date_part('epoch', CURRENT_TIMESTAMP) * float8 '1e6')::bigint)";

export interface Survey {
  /** It is missing until the clock has moved, because the next transaction could have the same start. */
  id?: string;
  /** The result of the query for a namesake. */
  schema: string;
}

/** Identifies the transaction. The same statement runs the query for a namesake, if there is one. */
export async function survey(transaction: Transaction, namesake = "''"): Promise<Survey> {
  const id = `CASE WHEN clock_timestamp() > CURRENT_TIMESTAMP THEN ${transactionID} END`;
  const value = await transaction.query(`SELECT concat(${id}, ':', (${namesake})) AS value`);
  const match = /^(\d+-\d+)?:([^]*)$/.exec(String(value));
  if (!match) throw new TypeError("the function for fence must run its statement, and return the rows");
  return { id: match[1], schema: match[2] };
}

/** Returns an INSERT that writes and returns nothing in any transaction but the one with this ID. */
export function onlyIn(id: string, insert: string): string {
  return insert.replace(/VALUES \(([^]*)\)(?=\nON CONFLICT)/, `SELECT $1 WHERE ${transactionID} = '${id}'`);
}
