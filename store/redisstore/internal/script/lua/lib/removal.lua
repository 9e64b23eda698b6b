-- recordRemoval notes that an operator is about to remove a hold. The note is a key that outlasts the
-- hold, and keeps its holder from placing a stand-in. key is "" for another library's hold.
local function recordRemoval(key, setting, lock, owner)
  local left = redis.call('PTTL', lock)
  removeShadow(setting, lock, owner)
  if key ~= '' and left > 0 then
    redis.pcall('PEXPIRE', key, left) -- lets a full server accept SET
    redis.pcall('SET', key, '1', 'PX', left)
  end
end
