"""A counter under a lock, for WSGI and ASGI servers. counter.cjs is the same for Node.

Each request names the seconds for which it holds the lock, and gets the ID of its worker.
"""

import asyncio
import os
import pathlib
import time
from collections.abc import Callable
from typing import Any

import holdfast

locks = holdfast if "HOLDFAST_AGENT" in os.environ else holdfast.connect(os.environ["HOLDFAST_STORE"])
lock = locks.lock("k", ttl=float(os.environ["TTL"]))
counter = pathlib.Path("counter")


def write(before: str, lease: holdfast.Lease) -> None:
    count, *tokens = before.split()
    counter.write_text(" ".join([str(int(count) + 1), *tokens, str(lease.token)]))


def add(seconds: float) -> int:
    with lock as lease:
        before = counter.read_text()
        time.sleep(seconds)
        write(before, lease)
    return os.getpid()


def wsgi(environ: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    worker = add(float(environ["QUERY_STRING"]))
    start_response("200 OK", [])
    return [b"%d" % worker]


async def asgi(scope: dict[str, Any], receive: object, send: Callable[..., Any]) -> None:
    if scope["type"] != "http":
        return
    async with lock as lease:
        before = counter.read_text()
        await asyncio.sleep(float(scope["query_string"]))
        write(before, lease)
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": b"%d" % os.getpid()})


with locks.lock("migration"):
    pass
time.sleep(float(os.getenv("LOAD_SECONDS", "0")))
