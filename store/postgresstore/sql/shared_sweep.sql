-- Deletes the shared holds that have been expired for $1, unless a cover still counts them.
DELETE FROM {shared} AS s
WHERE {asynchronous} AND expires_at < now() - $1::interval AND (permits > 0 AND {covered}) IS NOT TRUE
