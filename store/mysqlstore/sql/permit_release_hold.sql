-- Like permit_grant_cover.sql. The new state and request ID keep out a late renewal or grant.
$row.state = 'free', $row.token = 0, $row.request = $request, $row.expires_at = $now
WHERE $row.id = $id AND $row.token = $token AND ($row.expires_at <= $now OR NOT $only_expired)
