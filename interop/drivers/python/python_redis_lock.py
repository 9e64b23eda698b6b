"""Driver for python-redis-lock, which takes times in whole seconds."""

import redis_lock

import serve

client = serve.connect()


def seconds(ms):
    return -(-ms // 1000) or 30


class Lock:
    def __init__(self, name):
        self.name = name

    def _new_lock(self, ttl):
        return redis_lock.Lock(client, self.name, expire=seconds(ttl))

    def try_(self, ttl):
        return self._acquire(self._new_lock(ttl), blocking=False)

    def acquire(self, ttl, wait):
        # The library rejects a timeout longer than the TTL.
        return self._acquire(
            self._new_lock(ttl), timeout=None if wait < 0 else min(seconds(wait), seconds(ttl))
        )

    def _acquire(self, lock, **kwargs):
        if not lock.acquire(**kwargs):
            return False
        self.lock = lock
        return True

    def unlock(self):
        self.lock.release()

    def extend(self, ttl):
        self.lock.extend(expire=seconds(ttl))


serve.Server("python-redis-lock", redis_lock.__version__, Lock).run()
