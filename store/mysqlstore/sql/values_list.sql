SELECT name, version, data, $now - written_at FROM $values WHERE expires_at > $now $unlimited
