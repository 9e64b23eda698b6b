SELECT name, version FROM $values FORCE INDEX (PRIMARY) WHERE name IN ($names) AND expires_at > $now $unlimited
