"""Implements the driver protocol of interop/README.md."""

import json
import queue
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import redis

ACQUIRE_TIMEOUT = 60.0


def connect():
    """Connect without a socket timeout, since python-redis-lock uses a blocking command."""
    host, port = sys.argv[1].rsplit(":", 1)
    return redis.Redis(host=host, port=int(port), socket_timeout=None)


class Server:
    """open_(name) returns a lock with try_, acquire, unlock and optionally extend.

    counters has the methods get and set. The default is a Redis client.
    """

    def __init__(self, client: str, version: str, open_: Callable[[str], Any], counters: Any = None) -> None:
        self.client, self.version, self.open = client, version, open_
        self.threads = {}
        self.out = threading.Lock()
        self.counters = counters or connect()

    def run(self):
        for line in sys.stdin:
            r = json.loads(line)
            if r["op"] == "exit":
                return
            self.thread(r.get("thread", "")).put(r)

    def thread(self, name):
        if name not in self.threads:
            requests = self.threads[name] = queue.Queue()
            threading.Thread(target=self.serve, args=(requests,), daemon=True).start()
        return self.threads[name]

    def serve(self, requests):
        locks = {}
        while True:
            r = requests.get()
            resp = {"id": r["id"], "ok": True, "value": None}
            try:
                resp.update(self.handle(locks, r))
            except Exception as e:
                resp.update(ok=False, error=str(e) or type(e).__name__)
            line = json.dumps(resp) + "\n"
            with self.out:
                sys.stdout.write(line)
                sys.stdout.flush()

    def handle(self, locks, r):
        op, ttl = r["op"], r.get("ttl", 0)
        if op == "hello":
            ops = ["trylock", "lock", "unlock", "count"]
            if hasattr(self.open("hello"), "extend"):
                ops.append("extend")
            return {"value": {"client": self.client, "version": self.version, "ops": ops}}
        if op == "count":
            return {"value": self.count(r)}
        lock = locks.get(r["name"])
        if lock is None:
            lock = locks[r["name"]] = self.open(r["name"])
        if op == "trylock":
            return {"value": lock.try_(ttl), "at": now()}
        if op == "lock":
            return {"value": lock.acquire(ttl, r.get("wait", 0)), "at": now()}
        if op == "unlock":
            lock.unlock()
            return {}
        if op == "extend" and hasattr(lock, "extend"):
            lock.extend(ttl)
            return {}
        raise RuntimeError("unsupported")

    def count(self, r):
        results, errors = [], []

        def worker():
            try:
                results.append(self.count_worker(r))
            except Exception as e:
                errors.append(e)

        threads = [threading.Thread(target=worker) for _ in range(r["threads"])]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        if errors:
            raise errors[0]
        return {
            "done": sum(len(holds) for holds, _ in results),
            "maxwait": max(wait for _, wait in results),
            "holds": [h for holds, _ in results for h in holds],
        }

    def count_worker(self, r):
        lock, holds, longest = self.open(r["name"]), [], 0
        while True:
            start = now()
            if not lock.acquire(r["ttl"], int(ACQUIRE_TIMEOUT * 1000)):
                raise RuntimeError("lock not acquired")
            longest = max(longest, now() - start)
            since = now()
            n = int(self.counters.get(r["key"]) or 0)
            finished = n >= r["total"]
            if not finished:
                self.counters.set(r["key"], n + 1)
                holds.append([since, now()])
            lock.unlock()
            if finished:
                return holds, longest


def now():
    return time.time_ns() // 1_000_000
