-- The usual cases of a semaphore that an earlier operation of the call has read, as statements
-- of batch.lua: nobody waits, the operation has as many permits as the previous one, and the
-- last expiry stays. It sets queueTTL, and result if it succeeds.
--
-- A release leaves the stored number of permits too high and sets s.overcounted. The next
-- acquire corrects that, or else sem/recount.lua.
if s.unqueued and s.permits then
  queueTTL = -2
  local member, record = owner .. ' ' .. s.permits, queue .. 'permit:' .. owner
  if releases then
    if member ~= s.lastMember and try('ZREM', lock, member) == 1 then
      s.used, s.overcounted = s.used - s.permits, true
      result = try('DEL', record) == 1 and -2
    end
  elseif code == s.code and s.token < s.lastToken and s.token >= floor and now <= deadline then
    local used, expiry, token = s.used + s.permits, s.now + ttl, string.format('%d', s.token + 1)
    if #token ~= 16 then -- as in inline/grant.lua
      token = string.format('%.0f', s.token + 1)
    end
    if s.expiry ~= expiry then -- Redis is slow to turn a number into an argument
      s.expiry, s.expiryText = expiry, string.format('%.0f', expiry)
    end
    local recorded = used <= s.limit and expiry <= s.last and try('SET', record, token .. ' ' .. s.permits, 'PX', ttl, 'NX')
    local added = recorded and recorded.ok and tonumber(try('ZADD', lock, string.format('-%d', used), s.header, s.expiryText, member))
    if added then -- 0 if the member has outlasted its record, as in addHold
      s.used, s.overcounted, s.token = added == 1 and used or s.used, added == 0, s.token + 1
      result = s.token
    end
  end
end
if not result then
  --include sem/recount
end
