"""The script of Go's package redisfence. A test compares it with that package's files."""

_COMMAND = """\
-- Runs command ARGV[1] on KEYS[1] with the remaining arguments.
return redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))
"""

_GUARD = """\
-- Checks a token and calls run, the user's script, which is defined before this text.
-- KEYS: the user's keys, then the token hash of each.
-- ARGV: the user's arguments, then the lock name, the token, and 'w' or 'r'.
--
-- In a token hash, field w:NAME is the greatest token of a writer of lock NAME, and r:NAME
-- that of a reader.
local form = table.remove(ARGV)
local token = table.remove(ARGV)
local name = table.remove(ARGV)
local hashes = {}
for i = 1, #KEYS / 2 do
  hashes[i] = table.remove(KEYS)
end

-- Tokens are compared as text, because Lua's numbers are exact only up to 2^53.
local function below(seen)
  return seen and (#token < #seen or (#token == #seen and token < seen))
end

local raised = {}
for _, hash in ipairs(hashes) do
  local written, read = unpack(redis.call('HMGET', hash, 'w:' .. name, 'r:' .. name))
  if below(written) then
    return redis.error_reply('HFSTALE ' .. written)
  elseif not below(read) then
    table.insert(raised, hash)
  elseif form == 'w' then
    return redis.error_reply('HFSTALE ' .. read)
  end
end
for _, hash in ipairs(raised) do
  redis.call('HSET', hash, form .. ':' .. name, token)
end
return run()
"""

SCRIPT = f"local function run() {_COMMAND}\nend\n{_GUARD}"
