// Fencing inside the program's own transaction, on the table of Go's guard.

import { HoldfastError, StaleError } from "./errors";
import type { Kind } from "./protocol";
import { type Dialect, type Transaction, transactionOn } from "./transaction";
import type { FenceOptions } from "./types";

declare const FENCE_STATEMENTS: Record<Dialect, Record<string, string>>; // build.mjs reads them from the Go package.

const defaultTable = "holdfast_fence";
const tableName = /^(?:([a-z_][a-z0-9_]{0,62})\.)?([a-z_][a-z0-9_]{0,62})$/;
const epochShift = 53n;
const badTableCodes = ["42P01", "42703", "42P10", "ER_NO_SUCH_TABLE", "ER_BAD_FIELD_ERROR"];

const examined = new WeakMap<object, Set<string>>(); // the tables that have passed, by connection

/** Returns the statement that creates the table of lease.fence, for use in a migration. */
export function fenceSchema(dialect: "postgres" | "mysql", table: string = defaultTable): string {
  if (!Object.hasOwn(FENCE_STATEMENTS, dialect)) throw invalid(`unknown dialect ${JSON.stringify(dialect)}; use postgres or mysql`);
  return statement(dialect, "create", table);
}

function statement(dialect: Dialect, key: string, table: string): string {
  return FENCE_STATEMENTS[dialect][key].replace(/\{(table|schema|name)\}/g, (_, part: "table") => partsOf(dialect, table)[part]);
}

function partsOf(dialect: Dialect, table: string): { table: string; schema: string; name: string } {
  const [, schema = "", name] = (typeof table === "string" && tableName.exec(table)) || [];
  if (!name) {
    throw invalid(`${JSON.stringify(table)} is not a table name; use TABLE or SCHEMA.TABLE, each of up to 63 lower-case letters, digits and underscores`);
  }
  const quote = dialect === "mysql" ? "`" : '"';
  return { table: quote + table.replace(".", `${quote}.${quote}`) + quote, schema, name };
}

/** @internal Records the tokens in the connection's transaction. After any error, it rolls that back. */
export async function fence(connection: object, kind: Kind, tokens: ReadonlyMap<string, bigint>, options: FenceOptions = {}): Promise<void> {
  const transaction = transactionOn(connection);
  let table = defaultTable;
  try {
    if (typeof options !== "object" || Object.keys(options).some((key) => key !== "table")) {
      throw new TypeError('fence has only the option table, as in { table: "app.holdfast_fence" }');
    }
    table = options.table ?? table;
    if (kind === "permit") throw invalid("a fence would reject valid holders of a semaphore; use a lock");
    if (!(await transaction.isOpen(partsOf(transaction.dialect, table).table))) {
      throw invalid("the connection is not in a transaction; call fence right after BEGIN");
    }
    for (const [name, token] of tokens) {
      const newest = await record(transaction, table, kind, name, token);
      if (token < newest) throw stale(name, token, newest);
    }
    await examine(transaction, table); // On MySQL, a read before the record could fix an unfenced snapshot.
  } catch (error) {
    await transaction.query("ROLLBACK").catch(() => {}); // A broken connection ends the transaction too.
    if (!badTableCodes.includes((error as { code: string }).code)) throw error;
    throw invalid(`table ${table} is missing or has other columns; create it with fenceSchema("${transaction.dialect}")`, error);
  }
}

/** Locks the name's row and raises its token. Returns the token that this one must not be below. */
async function record(transaction: Transaction, table: string, kind: Kind, name: string, token: bigint): Promise<bigint> {
  const [raise, read] = kind === "read" ? ["record_read", "newest_write"] : ["record", "newest"];
  let newest = await transaction.query(statement(transaction.dialect, raise, table), name, token);
  if (transaction.dialect === "mysql") newest = await transaction.query(statement("mysql", read, table), name);
  if (!/^-?\d+$/.test(newest ?? "")) throw invalid(`table ${table} has not returned a token; alter it to match fenceSchema`);
  return BigInt(newest as string);
}

/** Refuses a table that would let stale tokens pass. */
async function examine(transaction: Transaction, table: string): Promise<void> {
  const passed = examined.get(transaction.connection) ?? new Set();
  if (passed.has(table)) return;
  if (transaction.dialect === "mysql") {
    const defect = await transaction.query(statement("mysql", "defect", table));
    if (defect) throw invalid(`table ${table} lacks ${defect}; alter it to match fenceSchema`);
  } else if (!table.includes(".")) {
    const schema = await transaction.query(statement("postgres", "namesake", table));
    if (schema) {
      throw invalid(`a table ${table} is in another schema, "${schema}", so holders might not see each other's tokens; pass { table: "SCHEMA.${table}" }`);
    }
  }
  examined.set(transaction.connection, passed.add(table));
}

function stale(name: string, token: bigint, newest: bigint): StaleError {
  const epoch = newest >> epochShift;
  const remedy =
    epoch > token >> epochShift
      ? `other clients have moved to epoch ${epoch}, so use their store's URL`
      : "acquire the lock again, or after a change of store, raise the epoch";
  return new StaleError(`stale fencing token ${token} for lock ${JSON.stringify(name)}: the database has seen ${newest}; ${remedy}`, "stale");
}

function invalid(message: string, cause?: unknown): HoldfastError {
  return new HoldfastError(message, "invalid", cause ? { cause } : undefined);
}
