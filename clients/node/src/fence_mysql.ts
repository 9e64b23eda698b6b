// What a fence finds out on MySQL without taking a snapshot. Go's fence/internal/snapshot has the reasons.

import { render, statements } from "./fence_sql";
import { hasSQLCode, type Transaction } from "./transaction";
import { warnOnce } from "./warnings";

export type State =
  | "unused" // The transaction has not used InnoDB.
  | "fenced" // It has run no SELECT since a fence that left no snapshot.
  | "used" // It may have a snapshot.
  | "unknown"; // The server cannot be asked. In doubt, the fence must not read.

interface Counters {
  savepoints: number;
  readings: number;
  /** It leaves out the SELECTs of the fence that is running. */
  activity: number;
}

const maxSessions = 10_000;
const denied = ["1142"];
const noSavepoint = "this server cannot prepare a savepoint; pass the connection, or the innermost transaction of a current Prisma";
const leak =
  "the function for fence leaves its statements prepared, which can use up the server's max_prepared_stmt_count; " +
  "call query in place of execute, or pass the connection";
const engineClause = /^\).*? ENGINE=(\w+)/m;
const keyClause = /^ *(PRIMARY|UNIQUE) KEY .*\([`"]?name[`"]?( DESC)?\)/im;

/** The counters of each session whose last fence has left no snapshot, oldest first. */
const sessions = new Map<string, Counters>();

/** The source texts of the functions that warnOfLeak has tried. */
const tried = new Set<string>();

/** What one fence knows of its transaction. */
export class Probe {
  #session = "";
  #galera = false;
  #counters: Counters = { savepoints: 0, readings: 0, activity: 0 };

  constructor(
    private readonly transaction: Transaction,
    private readonly table: string,
  ) {}

  /** Call this after isOpen, and before the fence uses its table. */
  async ask(): Promise<State> {
    const { transaction } = this;
    if (transaction.usedOtherEngine) return "used";
    const saved = transaction.sentSavepoint || (await transaction.savepoint());
    if (!saved) return giveUp(noSavepoint);
    const session = await transaction.rows(statements.mysql.session);
    // Such a function may also fail on a result with several rows.
    if (session.length === 0) return giveUp("its function does not return all rows");
    this.#session = String(session[0][0]);
    let last = sessions.get(this.#session);
    sessions.delete(this.#session);
    await this.#read();
    const now = this.#counters;
    if (now.readings === 0) return "used"; // This server only imitates MySQL.
    if (last && now.readings !== last.readings + 1) last = undefined; // A pool may have reset the session's counters.
    if (now.savepoints === (last?.savepoints ?? 0)) return "unused";
    if (now.activity === last?.activity) return "fenced";
    // The savepoints that were counted may be those of earlier transactions.
    const engines = await this.#countEngines();
    if (engines === undefined) return giveUp(noSavepoint);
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
    const { source } = this.transaction;
    if (source === undefined || tried.has(source)) return;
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

  /** Tells the session's next fence that this one, which has ended, has left no snapshot. */
  remember(): void {
    const activity = this.#counters.activity + this.transaction.selects;
    sessions.set(this.#session, { ...this.#counters, activity });
    if (sessions.size > maxSessions) sessions.delete(sessions.keys().next().value as string);
  }

  async #read(): Promise<void> {
    const rows = await this.transaction.rows(statements.mysql.counters);
    this.#counters = { savepoints: 0, readings: 0, activity: -this.transaction.selects };
    for (const [name, value] of rows) {
      if (name === "Handler_savepoint") this.#counters.savepoints = Number(value);
      else if (name === "Com_show_status") this.#counters.readings = Number(value);
      else if (name === "wsrep_local_state") this.#galera = true;
      else this.#counters.activity += Number(value);
    }
  }
}

function giveUp(cause: string): State {
  warnOnce(`fence cannot detect an old snapshot, because ${cause}`);
  return "unknown";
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
