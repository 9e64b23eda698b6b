SELECT id, state, token, {left}, owner FROM {shared} AS s WHERE id = ANY ($1::bigint[]) AND {unexpired} AND {covered}
