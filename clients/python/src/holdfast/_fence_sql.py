"""The statements of fencing. A test compares them with those of Go's guard, whose table they share."""

import re
from typing import Literal

from ._errors import Error

TABLE = "holdfast_fence"

_TABLE_NAME = re.compile(r"(?:([a-z_][a-z0-9_]{0,62})\.)?([a-z_][a-z0-9_]{0,62})")


def fence_schema(dialect: Literal["postgres", "mysql", "sqlite"], table: str = TABLE) -> str:
    """Return the statement that creates the table of Lease.fence, for use in a migration."""
    if dialect not in STATEMENTS:
        raise Error(f"unknown dialect {dialect!r}; use postgres, mysql or sqlite", "invalid")
    return render(dialect, STATEMENTS[dialect]["create"], table)


def render(dialect: str, template: str, table: str, name: str = "", token: int = 0) -> str:
    """Return a statement without parameters, because each library has its own placeholders."""
    if not isinstance(table, str) or not (parts := _TABLE_NAME.fullmatch(table)):
        raise Error(
            f"{table!r} is not a table name; use TABLE or SCHEMA.TABLE, "
            "each of up to 63 lower-case letters, digits and underscores",
            "invalid",
        )
    quote = "`" if dialect == "mysql" else '"'
    quoted = ".".join(quote + part + quote for part in table.split("."))
    text = template.format(table=quoted, schema=parts[1] or "", name=parts[2]).strip()
    return text.replace("$2", str(token)).replace("$1", _literal(dialect, name))


def _literal(dialect: str, name: str) -> str:
    """Spell a name in digits, which no character set, SQL mode or library reads in another way."""
    if dialect == "postgres":
        return f"convert_from(decode('{name.encode().hex()}', 'hex'), 'UTF8')"
    if dialect == "mysql":
        return f"X'{name.encode().hex()}'"
    return " || ".join(  # A function of SQLite may be limited to 100 arguments.
        f"char({', '.join(str(ord(letter)) for letter in name[start : start + 100])})"
        for start in range(0, len(name), 100)
    )


# $1 is the lock's name, and $2 the token. Go's files explain the statements.
STATEMENTS = {
    "postgres": {
        "create": """
DO '
DECLARE
  is_new boolean := to_regclass(''{table}'') IS NULL;
  anybody name;
BEGIN
  IF is_new THEN
    CREATE TABLE {table} (
      name TEXT COLLATE "C" NOT NULL PRIMARY KEY,
      token BIGINT NOT NULL,
      read_token BIGINT NOT NULL DEFAULT 0
    );
    REVOKE ALL ON {table} FROM PUBLIC;
  END IF;
  FOR anybody IN
    SELECT rolname FROM pg_class c, aclexplode(relacl) JOIN pg_roles r ON r.oid = grantee
    WHERE c.oid = to_regclass(''{table}'') AND pg_has_role(relowner, ''USAGE'') AND grantee <> relowner
      AND rolname IN (''anon'', ''authenticated'') AND rolname <> current_user
    GROUP BY rolname
    HAVING is_new OR string_agg(privilege_type, '' '' ORDER BY privilege_type) <> ''INSERT SELECT UPDATE''
  LOOP
    EXECUTE ''REVOKE ALL ON {table} FROM '' || anybody || '' CASCADE'';
  END LOOP;
END';
""",
        "namesake": """
SELECT coalesce(min(nspname::text), '') FROM (
  SELECT nspname, count(*) OVER () AS tables
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE relname = '{name}' AND relkind IN ('r', 'p') AND relpersistence <> 't'
) AS found
WHERE nspname <> ALL (current_schemas(false)) OR tables > 1 AND nspname <> current_schema()
""",
        "record": """
INSERT INTO {table} AS f (name, token) VALUES ($1, CAST($2 AS bigint) + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '50001ms'), true)
))
ON CONFLICT (name) DO UPDATE SET token = GREATEST(f.token, excluded.token)
RETURNING GREATEST(token, read_token) + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '50001ms'), '0'), true)
)
""",
        "record_read": """
INSERT INTO {table} AS f (name, token, read_token) VALUES ($1, 0, CAST($2 AS bigint) + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '50001ms'), true)
))
ON CONFLICT (name) DO UPDATE SET read_token = GREATEST(f.read_token, excluded.read_token)
RETURNING token + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '50001ms'), '0'), true)
)
""",
    },
    "mysql": {
        "counters": """
SHOW SESSION STATUS WHERE Variable_name IN (
  'wsrep_local_state',
  'Handler_savepoint', 'Com_show_status', 'Com_select', 'Com_begin', 'Com_commit', 'Com_rollback',
  'Com_show_fields', 'Com_show_keys', 'Com_show_tables', 'Com_show_table_status'
)
""",
        "create": """
CREATE TABLE IF NOT EXISTS {table} (
  name VARBINARY(1024) NOT NULL PRIMARY KEY,
  token BIGINT NOT NULL,
  read_token BIGINT NOT NULL DEFAULT 0,
  uses BIGINT NOT NULL DEFAULT 0
) ENGINE=InnoDB ROW_FORMAT=DYNAMIC;
""",
        "defect": """
SELECT CASE
  WHEN NOT EXISTS (
    SELECT 1 FROM information_schema.tables
    WHERE table_schema = COALESCE(NULLIF('{schema}', ''), DATABASE())
      AND table_name = '{name}' AND engine = 'InnoDB'
  ) THEN 'the InnoDB engine'
  WHEN NOT EXISTS (
    SELECT 1 FROM information_schema.statistics
    WHERE table_schema = COALESCE(NULLIF('{schema}', ''), DATABASE())
      AND table_name = '{name}' AND non_unique = 0
    GROUP BY index_name HAVING COUNT(*) = SUM(column_name = 'name' AND sub_part IS NULL)
  ) THEN 'a unique key on the column name alone'
  ELSE ''
END
LIMIT 1
""",
        "enlist": """
SELECT 1 FROM {table} WHERE 0 FOR UPDATE
""",
        "isolation": """
SHOW SESSION VARIABLES WHERE Variable_name IN ('transaction_isolation', 'tx_isolation')
""",
        "lock": """
INSERT INTO {table} (name, token) VALUES ($1, 0) ON DUPLICATE KEY UPDATE token = token
""",
        "newest": """
SELECT CONCAT(GREATEST(token, read_token), ' ', uses >> 30) FROM {table} WHERE name = $1 FOR UPDATE
""",
        "newest_write": """
SELECT CONCAT(token, ' ', IF(token = $2, uses >> 30, CRC32(CONCAT_WS(' ', token, uses, $2))))
FROM {table} WHERE name = $1 FOR UPDATE
""",
        "origin": """
SELECT COALESCE(
  MAX(IF(token = $2, uses >> 30, CRC32(CONCAT_WS(' ', token, uses, $2)))),
  CRC32(CONCAT_WS(' ', 0, 0, $2))
) FROM {table} WHERE name = $1
""",
        "record": """
INSERT INTO {table} (name, token, uses) VALUES ($1, $2, CRC32(CONCAT_WS(' ', 0, 0, $2)) << 30)
ON DUPLICATE KEY UPDATE
  uses = IF(token < $2, CRC32(CONCAT_WS(' ', token, uses, $2)) << 30, uses + 1),
  token = GREATEST(token, $2)
""",
        "record_read": """
INSERT INTO {table} (name, token, read_token) VALUES ($1, 0, $2)
ON DUPLICATE KEY UPDATE read_token = GREATEST(read_token, $2)
""",
        "session": """
SELECT CONCAT(CONNECTION_ID(), RIGHT(UUID(), 18)) AS value FOR UPDATE
""",
    },
    "sqlite": {
        "create": """
CREATE TABLE IF NOT EXISTS {table} (
  name TEXT NOT NULL PRIMARY KEY,
  token BIGINT NOT NULL,
  read_token BIGINT NOT NULL DEFAULT 0
) WITHOUT ROWID;
""",
        "record": """
INSERT INTO {table} (name, token) VALUES ($1, $2)
ON CONFLICT (name) DO UPDATE SET token = max(token, excluded.token)
RETURNING max(token, read_token)
""",
        "record_read": """
INSERT INTO {table} (name, token, read_token) VALUES ($1, 0, $2)
ON CONFLICT (name) DO UPDATE SET read_token = max(read_token, excluded.read_token)
RETURNING token
""",
    },
}
