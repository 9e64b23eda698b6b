-- MySQL has no counters for this. Without the PROCESS privilege, processlist silently
-- omits other users' threads; the read of innodb_metrics turns that into an error.
SELECT COALESCE(SUM(command LIKE 'Binlog Dump%'), 0) replicas,
  COALESCE(SUM(user = 'system user' AND state LIKE 'Waiting for % to send event'), 0) sources,
  (SELECT COUNT(*) FROM information_schema.innodb_metrics)
FROM information_schema.processlist
