-- Makes all tickets expire at ARGV[1], as their clients would. They cannot be given a long life
-- once, because a ticket with more than a minute left counts as dead.
for _, queue in ipairs(redis.call('KEYS', '*:hf:queue')) do
  local members = redis.call('ZRANGE', queue, 0, -1, 'WITHSCORES')
  for i = 1, #members, 4 do
    redis.call('ZREM', queue, members[i])
    redis.call('ZADD', queue, members[i + 1], (string.gsub(members[i], '^%d+', ARGV[1])))
  end
end
return 1
