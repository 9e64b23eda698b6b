// Creates a fence's table with a prepared statement of pg, which must be a single one.

import { fenceSchema } from "holdfast";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query({ name: "migration", text: fenceSchema("postgres", "pg") });
await pool.end();
