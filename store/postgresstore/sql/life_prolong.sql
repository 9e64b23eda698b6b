-- $1 the prolongation, $2 the longest pause.
UPDATE {locks} SET granted_at = greatest(granted_at, least(now() + $1::interval, to_timestamp(token / 1e6) + $2::interval))
WHERE {asynchronous} AND name = {life} AND granted_at > now()
