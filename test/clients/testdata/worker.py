"""A caller for the tests. worker.cjs does the same."""

import contextlib
import pathlib
import sys
import time

import holdfast


def add(lease):
    counter = pathlib.Path("counter")
    count, *tokens = counter.read_text().split()
    time.sleep(0.002)
    counter.write_text(" ".join([str(int(count) + 1), *tokens, str(lease.token)]))


def claim(lease, seconds):
    """Print the token, the time and the local deadline until the work ends."""
    start, deadline = time.time(), 0
    while (now := time.time()) < start + seconds and (left := lease.remaining()):
        deadline = now + left
        print(lease.token, now, deadline, flush=True)
        time.sleep(0.02)
    if deadline:
        print(lease.token, now, min(now, deadline), flush=True)


if sys.argv[1] == "add":
    for _ in range(int(sys.argv[2])):
        with holdfast.lock("k") as lease:
            add(lease)
else:
    while True:
        with contextlib.suppress(holdfast.Error), holdfast.lock("k", ttl=3) as lease:
            claim(lease, float(sys.argv[2]))
        time.sleep(0.05)
