-- publish sends a message with the commands in mode. It returns the number of
-- receivers, or -1 if the server refused. A client that subscribes in both ways is
-- counted once.
local function publish(mode, channel, message)
  if mode == 'SPUBLISH PUBLISH' then
    return math.max(publish('SPUBLISH', channel, message), publish('PUBLISH', channel, message))
  end
  local receivers = redis.pcall(mode, channel, message)
  return type(receivers) == 'number' and receivers or -1
end
