-- A release may have freed the row before it could see these readers. That does no harm
-- unless the lock was then granted exclusively. The readers may also be gone by now, so a
-- new token makes waiters check the row again.
UPDATE $locks FORCE INDEX (PRIMARY)
SET request = ?, token = token + (state = 'free'), expires_at = GREATEST(expires_at, $now + $ttl), state = 'shared'
WHERE name IN ($names) AND $cover AND shared_from <= $token AND $writable
