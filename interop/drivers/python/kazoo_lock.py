"""Driver for kazoo's Lock with its default settings."""

import sys
from importlib.metadata import version
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import LockTimeout

import serve

address, prefix, timeout = sys.argv[1:]
client = KazooClient(address, timeout=int(timeout) / 1000)
client.start()


class Lock:
    def __init__(self, name: str) -> None:
        self.lock = client.Lock(prefix + name)

    def try_(self, ttl: int) -> bool:
        return self.lock.acquire(blocking=False)

    def acquire(self, ttl: int, wait: int) -> bool:
        try:
            return self.lock.acquire(timeout=None if wait < 0 else wait / 1000)
        except LockTimeout:
            return False

    def unlock(self) -> None:
        self.lock.release()


class FileCounters:
    def get(self, key: str) -> str:
        return Path(key).read_text()

    def set(self, key: str, value: int) -> None:
        Path(key).write_text(str(value))


serve.Server("kazoo", version("kazoo"), Lock, FileCounters()).run()
