"""Raises a counter; see redisCounter in fence_redis_soak_test.go."""

import asyncio
import contextlib
import os
import signal
import sys

from libraries import close, connect, done, fenced

import holdfast

key, count, *pauses = sys.argv[1:]


def pause(place):
    if pauses[:1] == [place]:
        print("paused", flush=True)
        del pauses[0]
        os.kill(os.getpid(), signal.SIGSTOP)


async def main():
    # Until it is awaited, an asynchronous cluster client sends its first command to any node.
    client, added = await done(connect()), 0
    send = client.eval

    def pause_and_send(*request):
        if "SET" in request:
            pause("sending")
        return send(*request)

    client.eval = pause_and_send
    while added < int(count):
        with contextlib.suppress(holdfast.LostError):
            async with holdfast.lock(key, ttl=2 if pauses else 30) as lease:
                value = int(await fenced(lease, client, "GET", key) or 0)
                pause("working")
                try:
                    await fenced(lease, client, "SET", key, value + 1)
                    added += 1
                except holdfast.LostError as error:
                    print("stale" if isinstance(error, holdfast.StaleError) else "lost", flush=True)
    await close(client)


asyncio.run(main())
