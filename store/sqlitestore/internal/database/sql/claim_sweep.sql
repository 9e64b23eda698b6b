-- ?1 cutoff for the previous sweep, ?2 now, both in Unix seconds. Updates a row only
-- for the caller that should sweep. The comparison with ?2 keeps sweeps running after
-- the clock is set back.
UPDATE meta SET value = ?2 WHERE key = 'swept' AND (value < ?1 OR value > ?2);
