-- ?1 token. Names without a counter continue above it.
UPDATE meta SET value = max(value, ?1) WHERE key = 'floor';
