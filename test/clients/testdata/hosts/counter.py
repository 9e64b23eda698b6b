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
with_loops = "LOOPS" in os.environ


def write(before: str, lease: holdfast.Lease) -> None:
    count, *tokens = before.split()
    counter.write_text(" ".join([str(int(count) + 1), *tokens, str(lease.token)]))


def add(seconds: float) -> int:
    with lock as lease:
        before = counter.read_text()
        time.sleep(seconds)
        write(before, lease)
    return os.getpid()


async def add_async(seconds: float) -> int:
    async with lock as lease:
        before = counter.read_text()
        await asyncio.sleep(seconds)
        write(before, lease)
    return os.getpid()


def wsgi(environ: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    seconds = float(environ["QUERY_STRING"])
    worker = asyncio.run(add_async(seconds)) if with_loops else add(seconds)
    start_response("200 OK", [])
    return [b"%d" % worker]


async def asgi(scope: dict[str, Any], receive: object, send: Callable[..., Any]) -> None:
    if scope["type"] != "http":
        return
    worker = await add_async(float(scope["query_string"]))
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": b"%d" % worker})


with locks.lock("migration"):
    pass
for _ in range(5 if with_loops else 0):  # That leaves an idle stream for the workers to inherit.
    asyncio.run(locks.lock("migration")(asyncio.sleep)(0.01))
time.sleep(float(os.getenv("LOAD_SECONDS", "0")))
