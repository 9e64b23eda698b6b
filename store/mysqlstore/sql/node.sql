-- A server rejects a SELECT of variables that it does not have.
SHOW VARIABLES WHERE Variable_name IN ('wsrep_on', 'wsrep_sync_wait', 'read_only', 'innodb_read_only',
  'group_replication_single_primary_mode', 'group_replication_group_name')
