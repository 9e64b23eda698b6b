-- Looks for the application's data at the key of a lock that is about to be released. It sets data
-- to an empty table if fields or members were added, and to the value and its PTTL if the key is
-- a string other than an owner ID. Redisson's read-write lock adds "mode" and its own owner IDs
-- even to a mutex. A large key is judged without a scan.
local entries, ownerShape = {}, '%-%x%x%x%x%-%x+:%-?%d'
if code == 'V' then
  entries = try('ZRANGE', lock, '0', '99')
elseif hashLayout then
  local size = try('HLEN', lock)
  if type(size) ~= 'number' then
    entries = size
  elseif size > 100 then
    data = (try('HEXISTS', lock, 'mode') == 0 or try('HEXISTS', lock, owner .. ':write') == 1) and {}
  elseif size > 1 then
    entries = try('HKEYS', lock)
  end
end
for _, entry in ipairs(entries) do
  if entry ~= 'mode' and not string.find(entry, ownerShape) and not string.find(entry, '^semaphore:%d+$') then
    data = {}
  end
end
if entries.err or not hashLayout and code ~= 'V' then
  local value = try('GET', lock)
  value = type(value) == 'string' and string.sub(value, 1, 600)
  if value and not string.find(value, ownerShape) then
    data = { value, try('PTTL', lock) }
  end
end
