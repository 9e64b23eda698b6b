"""Driver for kazoo's locks with their default settings. An optional last argument names the class."""

import sys
from importlib.metadata import version
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import LockTimeout

import serve

address, prefix, timeout = sys.argv[1:4]
recipe = sys.argv[4] if len(sys.argv) > 4 else "Lock"
client = KazooClient(address, timeout=int(timeout) / 1000)
client.start()


class Lock:
    def __init__(self, name: str) -> None:
        self.lock = getattr(client, recipe)(prefix + name)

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
