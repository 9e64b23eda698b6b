-- A part of permit_update.sql: the assignments for the alias $row, and then its conditions.
-- As in cover_extend.sql, the row may have been freed since the tokens were taken.
$row.request = $request, $row.permits = $row.permits + $permits, $row.state = 'shared',
  $row.expires_at = GREATEST($row.expires_at, $now + $ttl)
WHERE $row.name = $name AND $row.owner = $owner AND $row.shared_from <= $token AND $row.permits + $permits <= $room
