CREATE TABLE IF NOT EXISTS {locks} (
    name        bytea PRIMARY KEY,
    state       text NOT NULL,
    owner       text NOT NULL,
    token       bigint NOT NULL,
    granted_at  timestamptz NOT NULL,
    expires_at  timestamptz NOT NULL,
    client      text NOT NULL,
    waiters     bigint[],
    shared_from bigint,
    permits     integer
) WITH (fillfactor = 50, vacuum_truncate = false);

CREATE TABLE IF NOT EXISTS {meta} (
    id          integer PRIMARY KEY CHECK (id = 1),
    version     integer NOT NULL,
    token_floor bigint NOT NULL,
    swept_at    timestamptz NOT NULL
);
