SELECT token, (date_part('epoch', granted_at) * 1e6)::bigint, {clock}, owner = concat({server}, ' ', l.tableoid)
FROM (SELECT) AS one LEFT JOIN {locks} AS l ON name = {life}
WHERE {primary}
