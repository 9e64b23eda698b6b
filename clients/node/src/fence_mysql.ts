// What a fence finds out on MySQL without taking a snapshot. Go's fence/internal/snapshot has the reasons.

import { invalid } from "./arguments";
import { render, statements } from "./fence_sql";
import { hasSQLCode, type Transaction } from "./transaction";
import { warnOnce } from "./warnings";

export type State =
  | "unused" // The transaction has not used InnoDB.
  | "fenced" // It has run no SELECT since a fence that left no snapshot.
  | "repeated" // It may have a snapshot, which is younger than an earlier fence of this lease.
  | "used"; // It may have any snapshot.

interface Counters {
  savepoints: number;
  readings: number;
  transactions: number;
  /** It leaves out those of the fence that is running. */
  selects: number;
}

/** What a fence that has passed leaves for the next one on its connection. */
interface Session {
  counters: Counters;
  late: boolean;
  /** The origin of each row that the transaction has fenced, by table, token and name. */
  origins: Map<string, string>;
}

const maxSessions = 10_000;
const denied = ["1142"];
const late =
  "the fence follows another statement, so the transaction could read old data; " +
  "begin the transaction with all its fences, or set the session to READ COMMITTED";
const noSavepoint =
  "fence cannot detect an old snapshot, because this server cannot prepare a savepoint; " +
  "call query in place of execute, or pass the connection or the innermost transaction of a current Prisma";
const tooFewRows = "fence cannot detect an old snapshot with this function; return all rows";
const leak =
  "the function for fence leaves its statements prepared, which can use up the server's max_prepared_stmt_count; " +
  "call query in place of execute, or pass the connection";
const engineClause = /^\).*? ENGINE=(\w+)/m;
const keyClause = /^ *(PRIMARY|UNIQUE) KEY .*\([`"]?name[`"]?( DESC)?\)/im;

const transactionCounters = ["Com_begin", "Com_commit", "Com_rollback"];

const sessions = new Map<string, Session>(); // oldest first

/** The source texts of the functions that warnOfLeak has tried. */
const tried = new Set<string>();

/** What one fence knows of its transaction. */
export class Probe {
  #id = "";
  #galera = false;
  #counters: Counters = { savepoints: 0, readings: 0, transactions: 0, selects: 0 };
  #late = false;
  #origins = new Map<string, string>();
  /** Why the transaction may have a snapshot. */
  #doubt = late;

  constructor(
    private readonly transaction: Transaction,
    private readonly table: string,
    private readonly tokens: ReadonlyMap<string, bigint>,
  ) {}

  /** Refuses a late fence that could hide commits. Call this after isOpen, and before the fence uses its table. */
  async admit(): Promise<State> {
    const state = await this.#ask();
    this.#late = state === "used";
    if (!this.#late || this.#isImitation()) return state;
    if ([...this.tokens.keys()].every((name) => this.#origins.has(this.#key(name)))) return "repeated";
    const levels = await this.transaction.rows(statements.mysql.isolation);
    if (levels.some(([, level]) => level === "REPEATABLE-READ")) throw invalid(this.#doubt);
    return state;
  }

  /** Notes a row's origin, and reports whether another holder has written since this lease's first fence. */
  isOvertaken(name: string, origin: string): boolean {
    const first = this.#origins.get(this.#key(name)) ?? origin;
    this.#origins.set(this.#key(name), origin);
    return this.#late && origin !== first;
  }

  #key(name: string): string {
    return `${this.table} ${this.tokens.get(name)} ${name}`;
  }

  #isImitation(): boolean {
    return this.#counters.readings === 0;
  }

  async #ask(): Promise<State> {
    const { transaction } = this;
    const saved = !transaction.usedOtherEngine && (transaction.sentSavepoint || (await transaction.savepoint()));
    const session = await transaction.rows(statements.mysql.session);
    if (session.length === 0) throw invalid(tooFewRows);
    this.#id = String(session[0][0]);
    let last = sessions.get(this.#id);
    sessions.delete(this.#id);
    await this.#read();
    if (this.#isImitation()) return "used";
    const now = this.#counters;
    const sameTransaction = now.transactions === last?.counters.transactions;
    if (last && sameTransaction) this.#origins = last.origins;
    if (last && now.readings !== last.counters.readings + 1) last = undefined; // A pool may have reset the session's counters.
    if (saved && now.savepoints === (last?.counters.savepoints ?? 0)) return "unused";
    if (last && sameTransaction && now.selects === last.counters.selects) return last.late ? "used" : "fenced";
    if (transaction.usedOtherEngine) return "used";
    // The savepoints that were counted may be those of earlier transactions.
    const engines = saved ? await this.#countEngines() : undefined;
    if (engines === undefined) this.#doubt = noSavepoint;
    if (this.#galera && engines === 1) {
      // That one may be InnoDB, or the log that Galera emulates.
      await transaction.rows(render("mysql", statements.mysql.enlist, this.table));
      return (await this.#countEngines()) === 2 ? "unused" : "used";
    }
    return engines === 0 ? "unused" : "used";
  }

  /** Sets a savepoint if the library can, updates the counters, and returns how many engines take part in the transaction. */
  async #countEngines(): Promise<number | undefined> {
    const before = this.#counters.savepoints;
    if (!(await this.transaction.savepoint())) return undefined;
    await this.#read();
    return this.#counters.savepoints - before;
  }

  /** Tries each function of the program once. The fence's statements contain the token, so a cache of them only grows. */
  async warnOfLeak(): Promise<void> {
    const { source } = this.transaction.library;
    if (source === undefined || tried.has(source) || this.#isImitation()) return;
    tried.add(source);
    try {
      const before = await this.#countPrepared("'Com_stmt_prepare', 'Com_stmt_close'");
      if ((await this.#countPrepared("'Com_stmt_close', 'Com_stmt_prepare'")) > before) warnOnce(leak);
    } catch {
      // The function may refuse several rows. A broken transaction fails its next statement too.
    }
  }

  /** Each order of the names makes another statement, which counts too if it stays prepared. */
  async #countPrepared(names: string): Promise<number> {
    this.#counters.readings++;
    const rows = await this.transaction.rows(`SHOW SESSION STATUS WHERE Variable_name IN (${names})`);
    return rows.reduce((sum, [name, value]) => sum + (name === "Com_stmt_close" ? -Number(value) : Number(value)), 0);
  }

  /** Informs the session's next fence, when this one has passed. */
  remember(): void {
    if (this.#isImitation()) return;
    const counters = { ...this.#counters, selects: this.#counters.selects + this.transaction.selects };
    sessions.set(this.#id, { counters, late: this.#late, origins: this.#origins });
    if (sessions.size > maxSessions) sessions.delete(sessions.keys().next().value as string);
  }

  async #read(): Promise<void> {
    const rows = await this.transaction.rows(statements.mysql.counters);
    this.#counters = { savepoints: 0, readings: 0, transactions: 0, selects: -this.transaction.selects };
    for (const [name, value] of rows) {
      if (name === "Handler_savepoint") this.#counters.savepoints = Number(value);
      else if (name === "Com_show_status") this.#counters.readings = Number(value);
      else if (name === "wsrep_local_state") this.#galera = true;
      else if (transactionCounters.includes(String(name))) this.#counters.transactions += Number(value);
      else this.#counters.selects += Number(value);
    }
  }
}

/** Returns what the table lacks, "" if it is sound, or undefined if only a snapshot could tell. */
export async function tableDefect(transaction: Transaction, table: string, state: State): Promise<string | undefined> {
  const rows = await transaction.rows(render("mysql", "SHOW CREATE TABLE {table}", table)).catch((error: unknown) => {
    if (!hasSQLCode(error, denied)) throw error;
    return []; // The user may have rights only on the columns.
  });
  const definition = String(rows[0]?.[1]);
  const engine = engineClause.exec(definition)?.[1]; // The SQL mode ANSI hides it.
  if (engine === "InnoDB") return keyClause.test(definition) ? "" : "a unique key on the column name alone";
  if (engine) return "the InnoDB engine";
  const query = `SELECT (${render("mysql", statements.mysql.defect, table)}) AS value LIMIT 1`;
  if (transaction.usedOtherEngine) return (await transaction.query(query)) as string;
  const mayRead = state === "unused" || state === "used";
  if (!mayRead || !transaction.sentSavepoint) return undefined;
  // On Oracle's MySQL this query takes a snapshot, which an unused transaction drops again.
  await transaction.savepoint();
  const defect = await transaction.query(query);
  await transaction.run("ROLLBACK TO SAVEPOINT holdfast_fence");
  return defect as string;
}
