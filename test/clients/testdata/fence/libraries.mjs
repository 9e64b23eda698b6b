// Each Node library behind one interface, with its default settings, on the database in DATABASE_URL.
// Its transaction gives a callback the fence and a function that runs a statement, and its outside fences without one.

export const url = process.env.DATABASE_URL.split("?")[0];
export const dialect = url.startsWith("mysql") ? "mysql" : "postgres";
const mysql = dialect === "mysql";

async function newPool() {
  return mysql ? (await import("mysql2")).createPool(url) : new (await import("pg")).Pool({ connectionString: url });
}

async function prisma(transactionOptions) {
  const { PrismaClient } = await import(`./prisma/${mysql ? "mysql" : "postgresql"}/client/index.js`);
  const adapter = mysql ? new (await import("@prisma/adapter-mariadb")).PrismaMariaDb(url) : new (await import("@prisma/adapter-pg")).PrismaPg(url);
  const client = new PrismaClient({ adapter, transactionOptions });
  return {
    transaction: (work) => client.$transaction((tx) => work((lease) => lease.fence(tx), (sql) => tx.$queryRawUnsafe(sql))),
    outside: (lease) => lease.fence(client),
    close: () => client.$disconnect(),
  };
}

export async function prisma8Client() {
  const { defineContract, postgres15, postgresDriver } = await import("@prisma/orm-postgres/contract-builder");
  const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] }, ({ field, model, type }) => {
    const fields = { id: field.column(type.Int()).id(), amount: field.column(type.Int()) };
    return { models: { Invoice: model("Invoice", { fields }).sql({ table: "invoices" }) } };
  });
  return (await import("@prisma/orm-postgres/runtime")).default({ contract, url, verifyContractSignature: false });
}

async function prisma8() {
  const db = await prisma8Client();
  return {
    transaction: (work) => db.transaction((tx) => work((lease) => lease.fence(tx), (sql) => tx.query(tx.raw.sql([sql]).returnsRow({ value: "pg/text@1" }).build()).toArray())),
    outside: (lease) => lease.fence(db),
    close: () => db.close(),
  };
}

async function drizzle(driver) {
  const db = (await import(`drizzle-orm/${driver}`)).drizzle(url);
  return {
    transaction: (work) => db.transaction((tx) => work((lease) => lease.fence(tx), (sql) => tx.execute(sql))),
    outside: (lease) => lease.fence(db),
    close: () => db.$client.end(),
  };
}

/** With direct, the fence gets the transaction itself, which this version does not support. */
export async function oldDrizzle({ direct } = {}) {
  const { sql } = await import("drizzle-orm-0.33");
  const pool = await newPool();
  const db = (await import(`drizzle-orm-0.33/${mysql ? "mysql2" : "node-postgres"}`)).drizzle(pool);
  const fence = (tx) => (lease) => (direct ? lease.fence(tx) : lease.fence((text) => tx.execute(sql.raw(text))));
  return {
    transaction: (work) => db.transaction((tx) => work(fence(tx), (text) => tx.execute(sql.raw(text)))),
    outside: fence(db),
    close: () => pool.end(),
  };
}

async function knex() {
  const db = (await import("knex")).default({ client: mysql ? "mysql2" : "pg", connection: url });
  return {
    transaction: (work) => db.transaction((trx) => work((lease) => lease.fence(trx), (sql) => trx.raw(sql))),
    outside: (lease) => lease.fence(db),
    close: () => db.destroy(),
  };
}

// The fences below are the guide's lines.

async function kysely() {
  const { CompiledQuery, Kysely, MysqlDialect, PostgresDialect } = await import("kysely");
  const pool = await newPool();
  const db = new Kysely({ dialect: new (mysql ? MysqlDialect : PostgresDialect)({ pool }) });
  const fence = (trx) => (lease) => lease.fence((sql) => trx.executeQuery(CompiledQuery.raw(sql)));
  return {
    transaction: (work) => db.transaction().execute((trx) => work(fence(trx), (sql) => trx.executeQuery(CompiledQuery.raw(sql)))),
    outside: fence(db),
    close: () => db.destroy(),
  };
}

async function typeorm() {
  const source = await new (await import("typeorm")).DataSource({ type: dialect, url }).initialize();
  const fence = (manager) => (lease) => lease.fence((sql) => manager.query(sql));
  return {
    transaction: (work) => source.transaction((manager) => work(fence(manager), (sql) => manager.query(sql))),
    outside: fence(source.manager),
    close: () => source.destroy(),
  };
}

async function sequelize() {
  const sequelize = new (await import("sequelize")).Sequelize(url, { logging: false });
  const fence = (transaction) => (lease) => lease.fence((sql) => sequelize.query(sql, { transaction }));
  return {
    transaction: (work) => sequelize.transaction((transaction) => work(fence(transaction), (sql) => sequelize.query(sql, { transaction }))),
    outside: fence(undefined),
    close: () => sequelize.close(),
  };
}

async function postgresJS() {
  const db = (await import("postgres")).default(url);
  const fence = (tx) => (lease) => lease.fence((sql) => tx.unsafe(sql));
  return {
    transaction: (work) => db.begin((tx) => work(fence(tx), (sql) => tx.unsafe(sql))),
    outside: fence(db),
    close: () => db.end(),
  };
}

/** The program uses the connection of pg or mysql2 itself. */
async function driver() {
  const created = await newPool();
  const pool = mysql ? created.promise() : created;
  async function connected(work) {
    const client = await (mysql ? pool.getConnection() : pool.connect());
    return work(client).finally(() => client.release());
  }
  async function transaction(client, work) {
    await client.query("BEGIN");
    try {
      const result = await work((lease) => lease.fence(client), async (sql) => ((reply) => reply.rows ?? reply[0])(await client.query(sql)));
      await client.query("COMMIT");
      return result;
    } catch (error) {
      await client.query("ROLLBACK");
      throw error;
    }
  }
  return {
    transaction: (work) => connected((client) => transaction(client, work)),
    outside: (lease) => connected((client) => lease.fence(client)),
    close: () => pool.end(),
  };
}

export const libraries = {
  Driver: driver,
  Prisma: prisma,
  Drizzle: () => drizzle(mysql ? "mysql2" : "node-postgres"),
  OldDrizzle: oldDrizzle,
  Knex: knex,
  Kysely: kysely,
  TypeORM: typeorm,
  Sequelize: sequelize,
  ...(mysql ? {} : { Prisma8: prisma8, "postgres.js": postgresJS, DrizzleOnPostgresJS: () => drizzle("postgres-js") }),
};
