"""A holder that stops its own process before the fence, and writes although the fence has failed."""

import asyncio
import contextlib
import os
import pathlib
import signal
import sys

from libraries import LIBRARIES

import holdfast


async def main():
    async with LIBRARIES[sys.argv[1]]() as (transaction, _), holdfast.lock("k", ttl=3) as lease:
        with contextlib.suppress(Exception):
            async with transaction() as (fence, execute):
                pathlib.Path("started").touch()
                os.kill(os.getpid(), signal.SIGSTOP)
                try:
                    await fence(lease)
                except holdfast.StaleError:
                    print("caught StaleError")
                await execute("UPDATE item SET writer = 'paused'")


with contextlib.suppress(holdfast.LostError):
    asyncio.run(main())
