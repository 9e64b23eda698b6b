-- $1 names.
SELECT {index}, version FROM {values} AS v WHERE name = ANY ($1::bytea[]) AND {kept}
