-- Like permit_grant_cover.sql. The row must be void, and still belong to this request.
$row.state = 'held', $row.token = $token, $row.permits = $permits, $row.granted_at = $now, $row.expires_at = $now + $ttl
WHERE $row.id = $id AND $row.request = $request AND $row.token < $parent.shared_from
