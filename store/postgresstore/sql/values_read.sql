-- Returns the values that match a filter.
SELECT encode(name, 'hex'), version, encode(data, 'hex'), (date_part('epoch', now() - written_at) * 1e6)::bigint
FROM {values} AS v
WHERE {kept} AND {filter}
