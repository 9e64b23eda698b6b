"""A Python program for main.go, which describes its input and output."""

import asyncio
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import redis
import redis.asyncio

import holdfast

url = sys.argv[1]
locks, server = holdfast.connect(url), redis.Redis.from_url(url)
async_server = redis.asyncio.Redis.from_url(url, max_connections=1000)  # It takes one for each task.


def cycles(library: str, name: str, end: float, hold: float) -> list[float]:
    samples: list[float] = []
    interval = float(library.partition("@")[2] or 0.1)  # The default is redis-py's.
    while (start := time.monotonic()) < end or not samples:
        with locks.lock(name) if library == "own" else server.lock(name, timeout=30, sleep=interval):
            waited = time.monotonic() - start
            if hold:
                time.sleep(hold)
        samples.append(waited if hold else time.monotonic() - start)
    return samples


async def async_cycles(library: str, name: str, end: float) -> list[float]:
    samples: list[float] = []
    while (start := time.monotonic()) < end or not samples:
        async with locks.lock(name) if library == "own" else async_server.lock(name, timeout=30):
            pass
        samples.append(time.monotonic() - start)
    return samples


def in_threads(library: str, names: list[str], end: float, hold: float) -> list[list[float]]:
    with ThreadPoolExecutor(len(names)) as pool:
        return list(pool.map(lambda name: cycles(library, name, end, hold), names))


async def in_tasks(library: str, names: list[str], end: float) -> list[list[float]]:
    return await asyncio.gather(*(async_cycles(library, name, end) for name in names))


async def hold_all(names: list[str], seconds: float) -> list[list[float]]:
    all_held = asyncio.Barrier(len(names))

    async def hold(name: str) -> None:
        async with locks.lock(name):
            await all_held.wait()
            await asyncio.sleep(seconds)

    await asyncio.gather(*map(hold, names))
    return []


with asyncio.Runner() as runner:
    for line in sys.stdin:
        library, style, callers, seconds, hold = line.split()
        names, end = [f"{library}:{i}" for i in range(int(callers))], time.monotonic() + float(seconds)
        if library == "many":
            results = runner.run(hold_all(names, float(hold)))
        elif style == "tasks":
            results = runner.run(in_tasks(library, names, end))
        else:
            results = in_threads(library, names, end, float(hold))
        print(*(sample for samples in results for sample in samples), flush=True)
    runner.run(async_server.aclose())
