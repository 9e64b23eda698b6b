// Fencing inside the program's own transaction, on the table of Go's guard.

import { HoldfastError } from "./errors";
import { Probe, type State, tableDefect } from "./fence_mysql";
import { invalid, render, statements } from "./fence_sql";
import type { Kind } from "./protocol";
import { staleError } from "./stale";
import { hasSQLCode, type Transaction, transactionOn } from "./transaction";
import type { FenceOptions, Lease } from "./types";

const defaultTable = "holdfast_fence";
const badTableCodes = ["42P01", "42703", "42P10", "1146", "1054"];

const examined = new WeakMap<object, Set<string>>(); // the tables that have passed, by connection

/** @internal */
type Fenced = Pick<Lease, "tokens" | "check">;

/** @internal Until an adopter has passed a fence, a write with its token is that of the holder before it. */
export const unfencedAdopters = new WeakSet<Fenced>();

/** Returns the statement that creates the table of lease.fence, for use in a migration. */
export function fenceSchema(dialect: "postgres" | "mysql", table: string = defaultTable): string {
  if (!Object.hasOwn(statements, dialect)) throw invalid(`unknown dialect ${JSON.stringify(dialect)}; use postgres or mysql`);
  return render(dialect, statements[dialect].create, table);
}

/** @internal Records the tokens in the program's transaction. After any error, that cannot commit. */
export async function fence(target: unknown, kind: Kind, lease: Fenced, options: FenceOptions = {}): Promise<void> {
  const transaction = transactionOn(target);
  let table = defaultTable;
  try {
    if (typeof options !== "object" || options === null || Object.keys(options).some((key) => key !== "table")) {
      throw new TypeError('fence has only the option table, as in { table: "app.holdfast_fence" }');
    }
    table = options.table ?? table;
    if (kind === "permit") throw invalid("a fence would reject valid holders of a semaphore; use a lock");
    if (!(await transaction.isOpen())) {
      throw invalid("the connection is not in a transaction; pass the transaction's own object, or call fence right after BEGIN");
    }
    await new Check(transaction, table, kind === "read", lease).run();
  } catch (error) {
    await transaction.fail();
    if (!hasSQLCode(error, badTableCodes)) throw error;
    throw invalid(`table ${table} is missing or has other columns; create it with fenceSchema("${transaction.dialect}")`, error);
  }
}

/** One check of a lease's tokens, in a transaction that is open. */
class Check {
  constructor(
    private readonly transaction: Transaction,
    private readonly table: string,
    private readonly reader: boolean,
    private readonly lease: Fenced,
  ) {}

  async run(): Promise<void> {
    const names = [...this.lease.tokens.keys()];
    try {
      this.lease.check();
    } catch (loss) {
      for (const name of names) await this.lookForLaterHolder(name);
      throw loss;
    }
    const probe = new Probe(this.transaction); // PostgreSQL refuses an old snapshot itself.
    const state = this.transaction.dialect === "mysql" ? await probe.ask() : "unknown";
    const outdated = state === "used" ? await this.outdatedName(names) : undefined;
    await this.examine(state);
    for (const name of names) this.compare(name, await this.record(name));
    this.lease.check(); // The wait for a row may have been long.
    if (outdated !== undefined) {
      const remedy = "begin the transaction under the lock, and call fence first";
      throw new HoldfastError(`another holder of ${JSON.stringify(outdated)} has written since this transaction's snapshot; ${remedy}`, "old_snapshot");
    }
    if (state === "unused" || state === "fenced") probe.remember();
    if (this.transaction.dialect === "mysql") unfencedAdopters.delete(this.lease);
  }

  private statement(key: string, name = ""): string {
    const { dialect } = this.transaction;
    return render(dialect, statements[dialect][key], this.table, name, this.lease.tokens.get(name));
  }

  /** Reads the one column of a statement as text, because a number would round a large token. */
  private async integer(statement: string): Promise<bigint> {
    const type = this.transaction.dialect === "mysql" ? "CHAR" : "text";
    const cast = statement.replace(/(RETURNING|^SELECT) ([^]+?)( FROM |$)/, `$1 CAST($2 AS ${type}) AS value$3`);
    const value = await this.transaction.query(cast);
    if (typeof value !== "string" || !/^-?\d+$/.test(value)) throw invalid(`fence has got ${String(value)} from table ${this.table}, and needs an integer as a string`);
    return BigInt(value);
  }

  private async outdatedName(names: string[]): Promise<string | undefined> {
    // The first plain read may take a snapshot, so all rows are locked first.
    for (const name of names) await this.transaction.run(this.statement("lock", name));
    for (const name of names) {
      if (await this.hasOldSnapshot(name)) return name;
    }
    return undefined;
  }

  private async hasOldSnapshot(name: string): Promise<boolean> {
    const ignored = unfencedAdopters.has(this.lease) ? -1n : this.lease.tokens.get(name); // the token whose writes do not count
    const origin = render("mysql", statements.mysql.origin, this.table, name, ignored);
    const current = await this.integer(`${origin} FOR UPDATE`);
    return (await this.integer(origin)) !== current;
  }

  /** Locks the name's row and raises its token. Returns the token that this one must not be below. */
  private async record(name: string): Promise<bigint> {
    const [record, newest] = this.reader ? ["record_read", "newest_write"] : ["record", "newest"];
    if (this.transaction.dialect !== "mysql") return this.integer(this.statement(record, name));
    await this.transaction.run(this.statement(record, name));
    return this.integer(this.statement(newest, name));
  }

  /** Throws StaleError if that applies to a lease that has ended. It writes nothing, and waits for no row. */
  private async lookForLaterHolder(name: string): Promise<void> {
    const { dialect } = this.transaction;
    const read = render(dialect, `SELECT ${this.reader ? "token" : "GREATEST(token, read_token)"} FROM {table} WHERE name = $1`, this.table, name);
    // On MySQL, only a locking read sees beyond an old snapshot.
    for (const statement of dialect === "mysql" ? [read, `${read} FOR UPDATE NOWAIT`] : [read]) {
      // If the row is missing or busy, the lease's own error remains true.
      this.compare(name, await this.integer(statement).catch(() => 0n));
    }
  }

  private compare(name: string, newest: bigint): void {
    const token = this.lease.tokens.get(name) as bigint;
    if (token < newest) throw staleError(name, token, newest);
  }

  /** Refuses a table that would let stale tokens pass. */
  private async examine(state: State): Promise<void> {
    const { transaction, table } = this;
    const key = transaction.connection ?? transaction;
    const passed = examined.get(key) ?? new Set();
    if (passed.has(table)) return;
    if (transaction.dialect === "mysql") {
      const defect = await tableDefect(transaction, table, state);
      if (defect === undefined) return;
      if (defect) throw invalid(`table ${table} lacks ${defect}; alter it to match fenceSchema`);
    } else if (!table.includes(".")) {
      const schema = (await transaction.query(this.statement("namesake"))) as string;
      if (schema) {
        throw invalid(`a table ${table} is in another schema, "${schema}", so holders might not see each other's tokens; pass { table: "SCHEMA.${table}" }`);
      }
    }
    examined.set(key, passed.add(table));
  }
}
