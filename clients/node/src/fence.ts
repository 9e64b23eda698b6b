// Fencing inside the program's own transaction, on the table of Go's guard.

import { invalid } from "./arguments";
import { HoldfastError } from "./errors";
import { Probe, type State, tableDefect } from "./fence_mysql";
import { onlyIn, type Survey, survey } from "./fence_postgres";
import { render, statements } from "./fence_sql";
import type { Kind } from "./protocol";
import { staleError } from "./stale";
import { hasSQLCode, type Transaction, transactionOn } from "./transaction";
import type { FenceOptions, Lease } from "./types";

const defaultTable = "holdfast_fence";
const badTableCodes = ["42P01", "42703", "42P10", "1146", "1054"];
const lockTimeout = ["55P03"];
const blockedRemedy =
  "another holder's transaction is still open; if that holder is paused, end its session, " +
  "and limit idle transactions with idle_in_transaction_session_timeout";

const examined = new WeakMap<object, Set<string>>(); // the tables that have passed, by connection
const latest = new WeakMap<object, Promise<void>>(); // each transaction's last fence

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
  if (transaction.library.source !== undefined) return fenceIn(transaction, kind, lease, options); // A function may serve many transactions.
  // Concurrent fences would take each other's statements for the program's.
  const run = (): Promise<void> => fenceIn(transaction, kind, lease, options);
  const done = latest.get(target as object)?.then(run, run) ?? run();
  latest.set(target as object, done);
  return done;
}

async function fenceIn(transaction: Transaction, kind: Kind, lease: Fenced, options: FenceOptions): Promise<void> {
  let table = defaultTable;
  try {
    if (typeof options !== "object" || options === null || Object.keys(options).some((key) => key !== "table")) {
      throw new TypeError('fence has only the option table, as in { table: "app.holdfast_fence" }');
    }
    table = options.table ?? table;
    if (kind === "permit") throw invalid("a fence would reject valid holders of a semaphore; use a lock");
    await transaction.learnDialect();
    await new Check(transaction, table, kind === "read", lease).run();
  } catch (error) {
    await transaction.abort().catch(() => {});
    if (error instanceof Error && hasSQLCode(error, lockTimeout)) addRemedy(error, blockedRemedy);
    if (!hasSQLCode(error, badTableCodes)) throw error;
    throw invalid(`table ${table} is missing or has other columns; create it with fenceSchema("${transaction.dialect}")`, error);
  }
}

/** Extends the driver's own error, because programs catch its class. */
function addRemedy(error: Error, remedy: string): void {
  const { message, stack } = error;
  const explained = `${message.trimEnd()}: ${remedy}`;
  Reflect.set(error, "message", explained);
  Reflect.set(error, "stack", stack?.replace(message, () => explained));
}

/** One check of a lease's tokens. */
class Check {
  /** The tables that need no further examination on this connection. */
  private readonly passed: Set<string>;

  constructor(
    private readonly transaction: Transaction,
    private readonly table: string,
    private readonly reader: boolean,
    private readonly lease: Fenced,
  ) {
    const key = transaction.library.connection ?? transaction;
    this.passed = examined.get(key) ?? new Set();
    examined.set(key, this.passed);
  }

  async run(): Promise<void> {
    const names = [...this.lease.tokens.keys()];
    try {
      this.lease.check();
    } catch (loss) {
      await this.requireTransaction();
      for (const name of names) await this.lookForLaterHolder(name);
      throw loss;
    }
    await (this.transaction.dialect === "mysql" ? this.runOnMySQL(names) : this.runOnPostgres(names));
  }

  private async requireTransaction(): Promise<void> {
    if (await this.transaction.isOpen()) return;
    throw invalid("the connection is not in a transaction; pass the transaction's own object, or call fence right after BEGIN");
  }

  private async runOnPostgres(names: string[]): Promise<void> {
    const { transaction, table } = this;
    const namesake = table.includes(".") || this.passed.has(table) ? undefined : this.statement("namesake");
    // With pg's own client and nothing to search for, a savepoint is the cheaper proof.
    const { id, schema }: Partial<Survey> = transaction.library.connection && !namesake ? {} : await survey(transaction, namesake);
    if (schema) {
      throw invalid(`a table ${table} is in another schema, "${schema}", so holders might not see each other's tokens; pass { table: "SCHEMA.${table}" }`);
    }
    this.passed.add(table);
    for (const name of names) {
      const record = this.statement(this.reader ? "record_read" : "record", name);
      let newest = id && (await transaction.query(this.asText(onlyIn(id, record))));
      if (!newest) {
        // A savepoint decides, because a proxy may have sent the survey to a replica.
        await this.requireTransaction();
        newest = await transaction.query(this.asText(record));
      }
      this.compare(name, this.parse(newest));
    }
    this.lease.check(); // The wait for a row may have been long.
  }

  private async runOnMySQL(names: string[]): Promise<void> {
    await this.requireTransaction();
    const probe = new Probe(this.transaction, this.table, this.lease.tokens);
    const state = await probe.admit();
    await probe.warnOfLeak();
    let outdated = state === "used" ? await this.outdatedName(names) : undefined;
    await this.examine(state);
    const [record, read] = this.reader ? ["record_read", "newest_write"] : ["record", "newest"];
    for (const name of names) {
      await this.transaction.run(this.statement(record, name));
      const [newest, origin] = String(await this.transaction.query(this.asText(this.statement(read, name)))).split(" ");
      this.compare(name, this.parse(newest));
      if (probe.isOvertaken(name, origin)) outdated ??= name;
    }
    this.lease.check(); // The wait for a row may have been long.
    if (outdated !== undefined) {
      const remedy = "begin the transaction under the lock, and call fence first";
      throw new HoldfastError(`another holder of ${JSON.stringify(outdated)} has written since this transaction's snapshot; ${remedy}`, "old_snapshot");
    }
    probe.remember();
    unfencedAdopters.delete(this.lease);
  }

  private statement(key: string, name = ""): string {
    const { dialect } = this.transaction;
    return render(dialect, statements[dialect][key], this.table, name, this.lease.tokens.get(name));
  }

  private async integer(statement: string): Promise<bigint> {
    return this.parse(await this.transaction.query(this.asText(statement)));
  }

  /** Makes a statement return its one column as text, because a number would round a large token. */
  private asText(statement: string): string {
    const type = this.transaction.dialect === "mysql" ? "CHAR" : "text";
    return statement.replace(/(RETURNING|^SELECT) ([^]+?)(\sFROM |$)/, `$1 CAST($2 AS ${type}) AS value$3`);
  }

  private parse(value: unknown): bigint {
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

  /** Refuses a table of MySQL that would let stale tokens pass. */
  private async examine(state: State): Promise<void> {
    const { transaction, table } = this;
    if (this.passed.has(table)) return;
    const defect = await tableDefect(transaction, table, state);
    if (defect) throw invalid(`table ${table} lacks ${defect}; alter it to match fenceSchema`);
    if (defect === "") this.passed.add(table);
  }
}
