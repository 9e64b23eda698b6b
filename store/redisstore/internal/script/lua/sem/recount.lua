-- Stores the number of permits that the semaphore s has in use; see repeated.lua.
if s.overcounted then
  s.overcounted = false
  try('ZADD', s.lock, -s.used, s.header)
end
