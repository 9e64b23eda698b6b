CREATE TABLE IF NOT EXISTS {queue} (
    id         bigint PRIMARY KEY,
    name       bytea NOT NULL,
    arrival    bigint GENERATED ALWAYS AS IDENTITY,
    owner      text NOT NULL,
    expires_at timestamptz NOT NULL,
    kind       text NOT NULL,
    shared     boolean NOT NULL,
    arrived_at timestamptz NOT NULL,
    client     text NOT NULL,
    permits    integer NOT NULL DEFAULT 0,
    capacity   integer NOT NULL DEFAULT 0,
    UNIQUE (name, arrival),
    UNIQUE (shared, name, arrival)
) WITH (fillfactor = 50, vacuum_truncate = false);
