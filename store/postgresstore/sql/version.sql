SELECT version, {clock}, {current} FROM {meta} WHERE id = 1
