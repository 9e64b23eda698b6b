-- MariaDB has no lateral join, so the count looks up the ticket and the holder again.
SELECT CAST(? AS SIGNED) i, l.state, l.owner holder, COALESCE(l.token, 0) token,
  COALESCE(l.expires_at - $now, 0) remaining, COALESCE(l.$write, 0) writes, COALESCE(l.permits, 0) permits,
  COALESCE(own.arrival, 0) arrival, COALESCE(own.expires_at > $now + ?, 0) counts,
  ahead.tickets, ahead.turns, COALESCE(COALESCE(own.arrived_at, $now) - ahead.since, 0) seniority,
  (SELECT owner FROM $queue FORCE INDEX (by_arrival) WHERE arrival = ahead.head LIMIT 1) first_owner
FROM (
  SELECT COUNT(*) tickets, COUNT(NULLIF(shared, 1)) turns, MIN(arrived_at) since, MIN(arrival) head FROM (
    SELECT shared, arrived_at, arrival FROM $queue FORCE INDEX (by_name)
    WHERE name = UNHEX(?) AND expires_at > $now + ?
      AND arrival < COALESCE((SELECT arrival FROM $queue WHERE id = ?), 9223372036854775807)
      AND NOT (owner <=> (SELECT owner FROM $locks WHERE name = UNHEX(?)))
    ORDER BY arrival LIMIT $max_ahead) earlier) ahead
  LEFT JOIN $queue own ON own.id = ?
  LEFT JOIN $locks l ON l.name = UNHEX(?)
LIMIT 1
