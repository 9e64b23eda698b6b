-- Sets now to the time in µs, once per call of batch.lua. If the call may grant, it also
-- sets clockToken to the time plus one hour per epoch. The epoch is the greater of MIN (see
-- epoch.lua) and the days since 2026-01-01, plus OFFSET. An OFFSET of -1 stands for twice
-- the cluster node's epoch, which is then stored in nodeEpoch.
if not now then
  local t = try('TIME')
  now = t[1] and t[1] * 1000000 + t[2] or tonumber(ARGV[1])
  local days = (now - 1767225600000000) / 86400000000
  days = days > 0 and days - days % 1 or 0
  --include inline/life
  if mayGrant and ARGV[2] == '' then
    clockToken = now + days * 3600000000
  elseif mayGrant and ARGV[2] ~= '?' then
    local space = string.find(ARGV[2], ' ', 1, true)
    local offset = string.sub(ARGV[2], space + 1)
    if offset == '-1' then
      nodeEpoch = string.match(tostring(try('CLUSTER', 'INFO')), 'cluster_my_epoch:(%d+)') or 0
      offset = 2 * nodeEpoch
    end
    clockToken = now + (math.max(tonumber(string.sub(ARGV[2], 1, space - 1)), days) + offset) * 3600000000
  end
end
