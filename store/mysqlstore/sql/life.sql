SELECT COALESCE(token, 0) since, COALESCE(granted_at, 0) opens, $now now_, COALESCE(request = @@server_id, 0) current_, $primary primary_
FROM (SELECT 1) one LEFT JOIN $locks ON name = X'03' LIMIT 1
