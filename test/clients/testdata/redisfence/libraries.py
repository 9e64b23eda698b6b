"""Makes clients of the library in LIBRARY, for the servers in TOPOLOGY and PORT."""

import importlib
import inspect
import os

PACKAGE, VERSION = os.environ["LIBRARY"].split("==")
ASYNCHRONOUS = os.environ["ASYNCIO"] == "true"
TOPOLOGY = os.environ["TOPOLOGY"]
HOST, PORT = "127.0.0.1", int(os.environ["PORT"])

library = importlib.import_module(PACKAGE + ".asyncio" * ASYNCHRONOUS)


def connect(**options):
    if TOPOLOGY == "cluster":
        return getattr(library, PACKAGE.title() + "Cluster")(HOST, PORT, **options)
    if TOPOLOGY == "sentinel":
        return library.Sentinel([(HOST, PORT)]).master_for("mymaster", **options)
    return getattr(library, PACKAGE.title())(host=HOST, port=PORT, **options)


async def done(result):
    return await result if inspect.isawaitable(result) else result


async def close(client):
    await done(getattr(client, "aclose", client.close)())


async def fenced(lease, client, *command):
    if ASYNCHRONOUS:
        return await lease.fence_redis_async(client, *command)
    return lease.fence_redis(client, *command)
