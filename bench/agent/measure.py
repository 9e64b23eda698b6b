"""The measurements of main.go. The argument is the agent's process ID."""

import concurrent.futures
import multiprocessing
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Callable

import redis

import holdfast

server = redis.Redis.from_url(os.environ["HOLDFAST_STORE"])


def cycles(own: bool, seconds: float, hold: float) -> list[float]:
    """Lock and unlock for a while. Return the cycles' times, or the waits if the lock is held."""
    samples, end = [], time.monotonic() + seconds
    while (start := time.monotonic()) < end:
        with holdfast.lock("own") if own else server.lock("peer", timeout=30):
            waited = time.monotonic() - start
            if hold:
                time.sleep(hold)
        samples.append(waited if hold else time.monotonic() - start)
    return samples


def serial(own: bool) -> float:
    return statistics.median(cycles(own, 0.5, 0))


def contended(own: bool) -> float:
    with multiprocessing.Pool(8) as pool:
        waits = pool.starmap(cycles, [(own, 3, 0.001)] * 8)
    return statistics.quantiles([wait for process in waits for wait in process], n=100)[98]


def compare(title: str, rounds: int, measure: Callable[[bool], float]) -> None:
    pairs = [(measure(True), measure(False)) for _ in range(rounds)]
    own, peer = (1000 * statistics.median(column) for column in zip(*pairs, strict=True))
    ratio = statistics.median(a / b for a, b in pairs)
    print(f"{title}: {own:.2f} ms, redis-py {peer:.2f} ms, ratio {ratio:.2f}")


def memory(leases: int) -> None:
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        held = list(pool.map(lambda number: holdfast.lock(f"many:{number}").acquire(), range(leases)))
        time.sleep(6)
        list(pool.map(holdfast.Lease.release, held))
    peak = pathlib.Path(f"/proc/{sys.argv[1]}/status").read_text().split("VmHWM:")[1].split()[0]
    print(f"peak memory with {leases} leases: {int(peak) * 1024 / 1e6:.0f} MB")


if __name__ == "__main__":
    compare("lock and unlock, median", 9, serial)
    compare("8 processes on one name, p99 wait", 3, contended)
    memory(1_000)
    memory(10_000)
