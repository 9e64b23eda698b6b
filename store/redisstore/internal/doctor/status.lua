-- KEYS[1] only selects a shard. ARGV lists sections of INFO.
-- The reply is the two numbers of TIME and the text of INFO. A part is empty if scripts
-- may not call its command.
local time = redis.pcall('TIME')
local info = ''
for _, section in ipairs(ARGV) do
  local text = redis.pcall('INFO', section)
  if type(text) == 'string' then
    info = info .. text .. '\n'
  end
end
return {time[1] or '', time[2] or '', info}
