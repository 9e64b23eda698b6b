-- Sets mayGrant, once per call of batch.lua, to whether the server is in the life that the client
-- expects; see life.lua. A server may deny the record if it is in another slot.
if mayGrant == nil then
  local record = lifeKey and lifeRecord ~= '' and try('GET', lifeKey)
  mayGrant = not lifeKey or record == lifeRecord or type(record) == 'table'
    or record and string.match(record, '^%S+ %d+') == lifeRecord
end
