SELECT id, arrival FROM {queue} WHERE id = ANY ($1::bigint[])
