-- Deletes the shared holds that have been expired for $1.
DELETE FROM {shared} WHERE {asynchronous} AND expires_at < now() - $1::interval
