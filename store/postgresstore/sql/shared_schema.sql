CREATE TABLE IF NOT EXISTS {shared} (
    id         bigint PRIMARY KEY,
    name       bytea NOT NULL,
    state      text NOT NULL,
    owner      text NOT NULL,
    token      bigint NOT NULL,
    granted_at timestamptz NOT NULL,
    expires_at timestamptz NOT NULL,
    client     text NOT NULL,
    permits    integer NOT NULL DEFAULT 0,
    UNIQUE (name, expires_at, id)
) WITH (vacuum_truncate = false);
