-- Needs no rights and takes no snapshot. Package snapshot explains the counters.
SHOW SESSION STATUS WHERE Variable_name IN (
  'Handler_savepoint', 'Com_show_status', 'Com_select', 'Com_begin', 'Com_commit', 'Com_rollback'
)
