DELETE FROM {queue} WHERE {asynchronous} AND id = ANY ($1::bigint[])
