-- Checks a token and calls run, the user's script, which is defined before this text.
-- KEYS: the user's keys, then the token hash of each.
-- ARGV: the user's arguments, then the lock name and the token.
--
-- In a token hash, field w:NAME is the greatest token of an exclusive holder of lock NAME.
-- Field r:NAME is reserved for shared holders. It is already compared, so that this
-- script stays correct beside a version that writes it.
local token = table.remove(ARGV)
local name = table.remove(ARGV)
local hashes = {}
for i = 1, #KEYS / 2 do
  hashes[i] = table.remove(KEYS)
end

for _, hash in ipairs(hashes) do
  for _, seen in ipairs(redis.call('HMGET', hash, 'w:' .. name, 'r:' .. name)) do
    -- Tokens are compared as text, because Lua's numbers are exact only up to 2^53.
    if seen and (#token < #seen or (#token == #seen and token < seen)) then
      return redis.error_reply('HFSTALE ' .. seen)
    end
  end
end
for _, hash in ipairs(hashes) do
  redis.call('HSET', hash, 'w:' .. name, token)
end
return run()
