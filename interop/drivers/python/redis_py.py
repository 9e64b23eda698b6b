"""Driver for redis-py's Lock."""

import redis

import serve

client = serve.connect()


class Lock:
    def __init__(self, name):
        self.name = name

    def _new_lock(self, ttl):
        return client.lock(self.name, timeout=ttl / 1000 if ttl else 30)

    def try_(self, ttl):
        return self._acquire(self._new_lock(ttl), blocking=False)

    def acquire(self, ttl, wait):
        return self._acquire(
            self._new_lock(ttl), blocking=True, blocking_timeout=None if wait < 0 else wait / 1000
        )

    def _acquire(self, lock, **kwargs):
        if not lock.acquire(**kwargs):
            return False
        self.lock = lock
        return True

    def unlock(self):
        self.lock.release()

    def extend(self, ttl):
        self.lock.extend(ttl / 1000, replace_ttl=True)


serve.Server("redis-py", redis.__version__, Lock).run()
