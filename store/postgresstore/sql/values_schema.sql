CREATE TABLE IF NOT EXISTS {values} (
    name       bytea PRIMARY KEY,
    version    bigint NOT NULL,
    data       bytea NOT NULL,
    written_at timestamptz NOT NULL,
    expires_at timestamptz,
    UNIQUE (expires_at, name)
) WITH (vacuum_truncate = false);
