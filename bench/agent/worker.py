"""A Python program for main.go, which describes its input and output."""

import asyncio
import sys
import time

import redis

import holdfast

locks, server = holdfast.connect(sys.argv[1]), redis.Redis.from_url(sys.argv[1])


def cycles(library: str, seconds: float, hold: float) -> list[float]:
    samples: list[float] = []
    end = time.monotonic() + seconds
    while (start := time.monotonic()) < end or not samples:
        with locks.lock("own") if library == "own" else server.lock("peer", timeout=30):
            waited = time.monotonic() - start
            if hold:
                time.sleep(hold)
        samples.append(waited if hold else time.monotonic() - start)
    return samples


async def hold_many(count: int, seconds: float) -> None:
    all_held = asyncio.Barrier(count)

    async def hold(number: int) -> None:
        async with locks.lock(f"many:{number}"):
            await all_held.wait()
            await asyncio.sleep(seconds)

    await asyncio.gather(*map(hold, range(count)))


for line in sys.stdin:
    action, amount, hold = line.split()
    if action == "many":
        asyncio.run(hold_many(int(amount), float(hold)))
        print(flush=True)
    else:
        print(*cycles(action, float(amount), float(hold)), flush=True)
