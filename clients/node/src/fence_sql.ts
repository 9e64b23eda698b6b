// The statements of fencing, which are those of Go's guard.

import { invalid } from "./arguments";
import type { Dialect } from "./transaction";

declare const FENCE_STATEMENTS: Record<Dialect, Record<string, string>>; // build.mjs reads them from the Go package.

export const statements = FENCE_STATEMENTS;

const tableName = /^(?:([a-z_][a-z0-9_]{0,62})\.)?([a-z_][a-z0-9_]{0,62})$/;

/** Returns a statement without parameters, because each library has its own placeholders. */
export function render(dialect: Dialect, template: string, table: string, lock = "", token = 0n): string {
  const [, schema = "", name] = (typeof table === "string" && tableName.exec(table)) || [];
  if (!name) {
    throw invalid(`${JSON.stringify(table)} is not a table name; use TABLE or SCHEMA.TABLE, each of up to 63 lower-case letters, digits and underscores`);
  }
  const quote = dialect === "mysql" ? "`" : '"';
  const hex = Buffer.from(lock).toString("hex"); // No character set, SQL mode or library reads digits in another way.
  const parts: Record<string, string> = {
    "{table}": quote + table.replace(".", `${quote}.${quote}`) + quote,
    "{schema}": schema,
    "{name}": name,
    $1: dialect === "mysql" ? `X'${hex}'` : `convert_from(decode('${hex}', 'hex'), 'UTF8')`,
    $2: String(token),
  };
  return template.replace(/\{(table|schema|name)\}|\$[12]/g, (part) => parts[part]);
}
