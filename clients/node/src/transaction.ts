// The connections of pg and mysql2. Results are read as text, whatever the program has configured,
// because a token can exceed 2^53.

export type Dialect = "postgres" | "mysql";

export interface Transaction {
  dialect: Dialect;
  /** The driver's object, which stays the same while a pool lends it out. */
  connection: object;
  /** Reports whether the next statement would be part of a transaction. It takes no snapshot. */
  isOpen(quotedTable: string): Promise<boolean>;
  /** Returns the first value of a statement's result. */
  query(statement: string, ...values: (string | bigint)[]): Promise<string | undefined>;
}

interface PgClient {
  query(config: object): Promise<{ rows: unknown[][] }>;
}

interface MySQLConnection {
  query(options: object): Promise<[unknown[][] | { serverStatus: number }]>;
  promise?(): MySQLConnection;
  connection?: object;
}

export function transactionOn(connection: object): Transaction {
  const has = (...methods: string[]): boolean => methods.every((name) => typeof (connection as Record<string, unknown>)?.[name] === "function");
  if (has("query", "escapeIdentifier")) return postgres(connection as PgClient);
  if (has("query", "execute", "beginTransaction")) return mysql(connection as MySQLConnection);
  throw new TypeError("fence needs the pg client or mysql2 connection of your transaction; for a pool, take one with connect() or getConnection()");
}

function postgres(client: PgClient): Transaction {
  const types = { getTypeParser: () => String };
  const query: Transaction["query"] = async (text, ...values) => {
    // The cast gives text even to a client that asks for binary results.
    const cast = text.replace(/(RETURNING) (.*)$/, "$1 ($2)::text");
    return (await client.query({ text: cast, values: values.map(String), rowMode: "array", types })).rows[0]?.[0] as string | undefined;
  };
  return {
    dialect: "postgres",
    connection: client,
    query,
    async isOpen(table) {
      try {
        await query(`LOCK TABLE ${table} IN ROW EXCLUSIVE MODE`); // Any write takes this lock.
        return true;
      } catch (error) {
        if ((error as { code?: string }).code === "25P01") return false;
        throw error;
      }
    },
  };
}

const [inTransaction, autocommit] = [1, 2]; // bits of MySQL's status

function mysql(given: MySQLConnection): Transaction {
  const client = given.promise?.() ?? given;
  const options = { rowsAsArray: true, nestTables: false, typeCast: (field: { string(encoding: string): string }) => field.string("utf8") };
  // These literals depend neither on the character set nor on the SQL mode.
  const literal = (value: string | bigint): string => (typeof value === "bigint" ? String(value) : `X'${Buffer.from(value).toString("hex")}'`);
  return {
    dialect: "mysql",
    connection: client.connection ?? given,
    async query(statement, ...values) {
      const [rows] = await client.query({ ...options, sql: statement.replace(/\?/g, () => literal(values.shift() as string | bigint)) });
      return Array.isArray(rows) ? (rows[0]?.[0] as string | undefined) : undefined;
    },
    async isOpen() {
      const [{ serverStatus }] = (await client.query({ sql: "DO 0" })) as [{ serverStatus: number }];
      return (serverStatus & inTransaction) !== 0 || (serverStatus & autocommit) === 0;
    },
  };
}
