SHOW GLOBAL STATUS WHERE Variable_name IN ('Slaves_connected', 'Slaves_running',
  'Rpl_semi_sync_master_status', 'Rpl_semi_sync_source_status',
  'Rpl_semi_sync_master_clients', 'Rpl_semi_sync_source_clients')
