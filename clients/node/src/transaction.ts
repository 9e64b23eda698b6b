// The program's transaction, as a function that runs one statement in it. No library is imported.

import { HoldfastError } from "./errors";

export type Dialect = "postgres" | "mysql";

type Run = (statement: string) => unknown;

/** What is known of a library besides its function. */
interface Library {
  dialect?: Dialect;
  /** For pg and mysql2, the driver's object, which stays the same while a pool lends it out. */
  connection?: object;
  /** Runs a statement that returns rows, if the library has another call for that. */
  read?: Run;
  /** Runs an empty nested transaction. */
  nest?: () => unknown;
  /** The source text of the function, if the program has written it. */
  source?: string;
}

const noTransaction = ["25P01", "3B001", "1305"];
const notPreparable = "1295"; // Prisma prepares every statement, which Oracle's MySQL refuses for some.
const engineWithoutSavepoints = "1178";
const transactionInProgress = "1568";
const refused = ["1064", "1148", "1227", "1235", "1290"]; // The statement is unknown, forbidden or not supported.
const noSavepoints = "the server has refused a savepoint; this fence needs savepoints, but Do in Go does not";
const usage =
  "fence needs your transaction of Prisma, Drizzle or Knex, its pg client or mysql2 connection, or a function that runs a statement in it; " +
  "for a pool, take a connection with connect() or getConnection(), and for Redis, call fenceRedis";

/** A transaction that the program or its library will end. */
export class Transaction {
  /** The answer of isOpen. */
  #open?: boolean;
  #dialect?: Dialect;
  /** Whether isOpen could send a savepoint as a statement. */
  sentSavepoint = false;
  /** Whether isOpen has found that the transaction has used an engine without savepoints, such as Aria. */
  usedOtherEngine = false;
  /** How many SELECTs the fence has sent. */
  selects = 0;

  constructor(
    readonly run: Run,
    readonly library: Library = {},
  ) {
    this.#dialect = library.dialect;
  }

  /** It is known once learnDialect has returned. */
  get dialect(): Dialect {
    return this.#dialect as Dialect;
  }

  /** Returns the first value of a result, which may be an object with rows, rows, a row or that value. */
  async query(statement: string): Promise<unknown> {
    let value = await this.#fetch(statement);
    while (isCollection(value)) value = firstOf(value);
    return decoded(value);
  }

  /** Returns the values of each row, or nothing if the program's function returns less than that. */
  async rows(statement: string): Promise<unknown[][]> {
    let rows: unknown[] = []; // the innermost array that does not hold plain values
    for (let value = await this.#fetch(statement); isCollection(value); value = firstOf(value)) {
      if (Array.isArray(value) && (value.length === 0 || isCollection(value[0]))) rows = value;
    }
    return rows.map(valuesOf);
  }

  #fetch(statement: string): unknown {
    if (statement.startsWith("SELECT")) this.selects++;
    return this.library.read ? this.library.read(statement) : this.run(statement);
  }

  /** Sets a savepoint after isOpen, and reports whether the library can do that. */
  async savepoint(): Promise<boolean> {
    if (this.sentSavepoint) {
      try {
        await this.run("SAVEPOINT holdfast_fence");
        return true;
      } catch (error) {
        if (!hasSQLCode(error, [notPreparable])) throw error;
        this.sentSavepoint = false; // Prisma reports that error to only one of two concurrent fences.
      }
    }
    if (!this.library.nest) return false;
    try {
      await this.library.nest();
      return true;
    } catch {
      return false; // Older versions of Prisma cannot nest. A broken transaction fails its next statement too.
    }
  }

  /** Reports whether the next statements would be part of one transaction. */
  async isOpen(): Promise<boolean> {
    await this.learnDialect();
    this.#open = await this.#keepsASavepoint();
    return this.#open;
  }

  async learnDialect(): Promise<void> {
    if (this.#dialect) return;
    const version = await this.query("SELECT version() AS value").catch((error: unknown) => {
      if (!String(error).includes("no such function")) throw error;
      throw new HoldfastError("fence needs PostgreSQL or MySQL, and not SQLite", "invalid", { cause: error });
    });
    if (typeof version !== "string" || !/\d/.test(version)) throw new TypeError("the function for fence must run its statement, and return the rows");
    this.#dialect = /^\d/.test(version) ? "mysql" : "postgres";
  }

  /** This takes no snapshot, and also exposes a pool, or a function that gives each statement a transaction. */
  async #keepsASavepoint(): Promise<boolean> {
    try {
      await this.run("SAVEPOINT holdfast_fence");
      await this.run("RELEASE SAVEPOINT holdfast_fence");
      this.sentSavepoint = true;
      return true;
    } catch (error) {
      if (hasSQLCode(error, noTransaction)) return false;
      if (hasSQLCode(error, [notPreparable])) return this.#refusesNewSettings();
      if (hasSQLCode(error, refused)) throw new HoldfastError(noSavepoints, "invalid", { cause: error });
      if (!hasSQLCode(error, [engineWithoutSavepoints])) throw error;
      this.usedOtherEngine = true;
      return true;
    }
  }

  /** Outside a transaction, this statement only repeats the default for the next one. */
  async #refusesNewSettings(): Promise<boolean> {
    try {
      await this.run("SET TRANSACTION READ WRITE");
      return false;
    } catch (error) {
      if (hasSQLCode(error, [transactionInProgress])) return true;
      throw error;
    }
  }

  /** Keeps the transaction from committing. An error here comes from the abort itself, or from a broken connection. */
  async abort(): Promise<void> {
    if (!(this.#open ?? (await this.isOpen()))) return; // A pool's connection must not be left in a transaction.
    if (this.#dialect === "postgres") {
      await this.run("SELECT CAST('holdfast has aborted this transaction, because its fence has failed' AS integer)");
      return;
    }
    // MySQL has no aborted state, and after a bare ROLLBACK each write would commit.
    await this.run("ROLLBACK");
    try {
      await this.run("START TRANSACTION READ ONLY");
    } catch (error) {
      if (!hasSQLCode(error, [notPreparable])) throw error;
      await this.run("SET TRANSACTION READ ONLY");
      await this.run("ROLLBACK AND CHAIN");
    }
  }
}

function isCollection(value: unknown): value is object {
  return typeof value === "object" && value !== null && !ArrayBuffer.isView(value);
}

function firstOf(collection: object): unknown {
  return "rows" in collection ? collection.rows : Object.values(collection)[0];
}

function valuesOf(row: unknown): unknown[] {
  return isCollection(row) ? Object.values(row).flatMap(valuesOf) : [decoded(row)];
}

function decoded(value: unknown): unknown {
  return ArrayBuffer.isView(value) ? new TextDecoder().decode(value as Uint8Array) : value;
}

/** Reports whether an error, or one that a library has wrapped in it, has one of these SQLSTATEs or numbers of MySQL. */
export function hasSQLCode(error: unknown, codes: string[], depth = 5): boolean {
  if (typeof error !== "object" || error === null || depth === 0) return false;
  const { code, errno, originalCode, cause, original, meta, driverAdapterError } = error as Record<string, unknown>;
  if ([code, errno, originalCode].some((found) => codes.includes(String(found)))) return true;
  return [cause, original, meta, driverAdapterError].some((inner) => hasSQLCode(inner, codes, depth - 1));
}

type Methods = Record<string, (argument?: unknown) => unknown>;

export function transactionOn(given: unknown): Transaction {
  const target = given as Methods;
  const has = (...methods: string[]): boolean => methods.every((name) => typeof target?.[name] === "function");
  if (has("query", "escapeIdentifier")) return pg(target);
  if (has("query", "execute", "beginTransaction")) return mysql2(target);
  if (has("$queryRawUnsafe")) return prisma(target);
  if (has("query", "execute", "transaction") && "sql" in Object(target.raw)) return prisma8(given as Prisma8);
  if (has("execute", "select", "transaction")) return drizzle(target);
  if (has("raw", "select", "transaction")) return new Transaction((statement) => target.raw(statement)); // Knex
  // The function of postgres.js takes a string for an identifier.
  if (typeof given === "function" && !has("unsafe")) return new Transaction(given as Run, { source: String(given) });
  throw new TypeError(usage);
}

function drizzle(client: Methods): Transaction {
  return new Transaction(async (statement) => {
    try {
      return await client.execute(statement);
    } catch (error) {
      if (!(error instanceof TypeError && error.message.includes("getSQL"))) throw error;
      const remedy = "with an older one, write lease.fence((text) => tx.execute(sql.raw(text)))";
      throw new HoldfastError(`fence needs Drizzle 0.34 or later; ${remedy}`, "invalid", { cause: error });
    }
  });
}

function prisma(client: Methods): Transaction {
  const nest = (): unknown => client.$transaction(() => Promise.resolve());
  return new Transaction((statement) => client.$queryRawUnsafe(statement), { nest });
}

interface Prisma8 {
  raw: { sql(parts: string[]): Record<"affectedCount" | "returnsRow", (columns?: object) => { build(): unknown }> };
  query(plan: unknown): unknown;
  execute(plan: unknown): unknown;
  transaction(work: () => Promise<void>): unknown;
}

/** Prisma 8 must be told the columns of a result. */
function prisma8(client: Prisma8): Transaction {
  const run: Run = (statement) => client.execute(client.raw.sql([statement]).affectedCount().build());
  const read: Run = (statement) => {
    const columns = Object.fromEntries(columnsOf(statement).map((name) => [name, "sql/text@1"]));
    return client.query(client.raw.sql([statement]).returnsRow(columns).build());
  };
  return new Transaction(run, { read, nest: () => client.transaction(() => Promise.resolve()) });
}

/** The fence calls each column "value", except where MySQL chooses the names. */
function columnsOf(statement: string): string[] {
  if (statement.startsWith("SHOW CREATE TABLE")) return ["Table", "Create Table"];
  return statement.startsWith("SHOW") ? ["Variable_name", "Value"] : ["value"];
}

// The next two ignore how the program has configured its results.

function pg(client: Methods): Transaction {
  const options = { rowMode: "array", types: { getTypeParser: () => String } };
  return new Transaction((text) => client.query({ ...options, text }), { dialect: "postgres", connection: client });
}

function mysql2(given: Methods): Transaction {
  const client = (given.promise?.() ?? given) as Methods;
  const options = { rowsAsArray: true, nestTables: false, typeCast: (field: { string(encoding: string): string }) => field.string("utf8") };
  return new Transaction((sql) => client.query({ ...options, sql }), { dialect: "mysql", connection: client.connection ?? given });
}
