-- Deletes the tickets that have been expired for $1.
DELETE FROM {queue} WHERE {asynchronous} AND expires_at < now() - $1::interval
