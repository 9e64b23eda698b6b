SELECT token_floor FROM {meta} WHERE id = 1
