-- Like permit_grant_cover.sql.
$row.request = $request, $row.permits = $row.permits - $permits
WHERE $row.name = $name AND $row.owner LIKE '$limit_prefix%' AND $row.shared_from <= $token
