SELECT id, state, token, {left}, owner, permits FROM {shared} AS s WHERE id = ANY ($1::bigint[]) AND {unexpired} AND {covered}
