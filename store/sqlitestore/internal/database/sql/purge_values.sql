-- ?1 boot, ?2 uptime, ?3 wall clock, ?4 limit. Deletes values that have expired by the wall
-- clock and, if they are from this boot, by the uptime too.
DELETE FROM name_values WHERE rowid IN (
    SELECT rowid FROM name_values
    WHERE life > 0 AND written + life <= ?3 AND (boot <> ?1 OR uptime + life <= ?2)
    LIMIT ?4);
