-- ?1 token
UPDATE meta SET value = max(value, ?1) WHERE key = 'floor';
