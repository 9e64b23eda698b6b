-- $1 IDs. As in release.sql, it need not wait for the disk.
DELETE FROM {shared} AS s WHERE {asynchronous} AND id = ANY ($1::bigint[])
RETURNING id, {unexpired} AND {covered}
