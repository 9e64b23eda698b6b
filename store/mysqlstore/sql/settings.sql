SHOW VARIABLES WHERE Variable_name IN ('version', 'innodb_flush_log_at_trx_commit', 'log_bin', 'sync_binlog',
  'binlog_format', 'wsrep_on', 'group_replication_single_primary_mode',
  'group_replication_group_name', 'group_replication_consistency')
  OR Variable_name LIKE 'rpl_semi_sync%'
