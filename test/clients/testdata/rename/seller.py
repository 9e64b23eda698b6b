"""Sells items with the code of docs/guides/rename.md; see rename_sellers_soak_test.go."""

import contextlib
import functools
import os
import sys
import types
import urllib.parse
from typing import Any

import page

import holdfast

step, url = int(sys.argv[1]), os.environ["DATA_URL"]
# No renewal tells a paused seller that the test has expired its locks.
locks = types.SimpleNamespace(lock=functools.partial(holdfast.lock, ttl=3600))


def pause() -> None:
    print("paused", flush=True)
    sys.stdin.readline()


@functools.cache
def connect() -> Any:
    parts = urllib.parse.urlsplit(url)
    if parts.scheme == "postgres":
        import psycopg2

        return psycopg2.connect(url)
    if parts.scheme == "mysql":
        import pymysql

        login = {"user": parts.username, "password": parts.password or ""}
        return pymysql.connect(host=parts.hostname, port=parts.port, database=parts.path[1:], **login)
    import redis

    class PausingRedis(redis.Redis):
        def eval(self, *request: Any) -> Any:
            if "SET" in request:
                pause()
            return super().eval(*request)

    return PausingRedis.from_url(url)


def take_from_sql(old: holdfast.Lease, renamed: holdfast.Lease) -> bool:
    db = connect()
    cursor = db.cursor()
    try:
        page.fence_both(cursor, old, renamed)
        cursor.execute("SELECT stock FROM item")
        (left,) = cursor.fetchone()
        db.commit()
        if left > 0:
            pause()
            page.fence_both(cursor, old, renamed)
            cursor.execute("UPDATE item SET stock = %s", [left - 1])
            db.commit()
        return left > 0
    finally:
        db.rollback()


def sell() -> str:
    outcome = "refused"

    def work(old: holdfast.Lease, renamed: holdfast.Lease) -> None:
        nonlocal outcome
        if url.startswith("redis"):
            leases = (renamed, old) if step == 2 else (old, renamed)
            took = page.take_item(connect(), "stock:7", *leases)
        else:
            took = take_from_sql(old, renamed)
        outcome = "sold" if took else "sold out"

    with contextlib.suppress(holdfast.LostError):
        if step in (1, 2):
            page.with_both(locks, "item:7", work)
        else:
            with locks.lock("item:7" if step == 0 else "lock:item:7") as lease:
                work(lease, lease)
    return outcome


while sys.stdin.readline():
    print(sell(), flush=True)
