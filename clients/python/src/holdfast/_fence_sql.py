"""The statements of fencing. A test compares them with those of Go's guard, whose table they share."""

STATEMENTS = {
    "postgres": {
        "create": """
CREATE TABLE IF NOT EXISTS {table} (
  name TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  token BIGINT NOT NULL,
  read_token BIGINT NOT NULL DEFAULT 0
);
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
INSERT INTO {table} AS f (name, token) VALUES (%s, %s)
ON CONFLICT (name) DO UPDATE SET token = GREATEST(f.token, excluded.token)
RETURNING GREATEST(token, read_token)
""",
        "record_read": """
INSERT INTO {table} AS f (name, token, read_token) VALUES (%s, 0, %s)
ON CONFLICT (name) DO UPDATE SET read_token = GREATEST(f.read_token, excluded.read_token)
RETURNING token
""",
    },
    "mysql": {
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
        "newest": """
SELECT GREATEST(token, read_token) FROM {table} WHERE name = %s FOR UPDATE
""",
        "newest_write": """
SELECT token FROM {table} WHERE name = %s FOR UPDATE
""",
        "record": """
INSERT INTO {table} (name, token) VALUES (%s, %s)
ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token)), uses = uses + 1
""",
        "record_read": """
INSERT INTO {table} (name, token, read_token) VALUES (%s, 0, %s)
ON DUPLICATE KEY UPDATE read_token = GREATEST(read_token, VALUES(read_token)), uses = uses + 1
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
INSERT INTO {table} (name, token) VALUES (?, ?)
ON CONFLICT (name) DO UPDATE SET token = max(token, excluded.token)
RETURNING max(token, read_token)
""",
        "record_read": """
INSERT INTO {table} (name, token, read_token) VALUES (?, 0, ?)
ON CONFLICT (name) DO UPDATE SET read_token = max(read_token, excluded.read_token)
RETURNING token
""",
    },
}
