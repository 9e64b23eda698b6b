-- Needs no rights and takes no snapshot. Package snapshot explains the counters. The last line
-- counts how libraries inspect tables, which on Oracle's server is a plain read too.
-- Only a node of Galera has the row wsrep_local_state.
SHOW SESSION STATUS WHERE Variable_name IN (
  'wsrep_local_state',
  'Handler_savepoint', 'Com_show_status', 'Com_select', 'Com_begin', 'Com_commit', 'Com_rollback',
  'Com_show_fields', 'Com_show_keys', 'Com_show_tables', 'Com_show_table_status'
)
