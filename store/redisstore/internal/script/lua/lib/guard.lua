-- Aborts the acquire script unless the server's replication ID equals the variable master.
-- Before Redis 7, scripts are replicated, so a promoted replica would not reply NOSCRIPT.

if not string.find(redis.call('INFO', 'replication'), 'master_replid:' .. master, 1, true) then
  return redis.error_reply('NOSCRIPT this is another master')
end
