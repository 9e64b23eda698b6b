"""A candidate with a progress timeout. It reports each step, and the test's reply says what to do."""

import ctypes
import os
import time
import urllib.request

import holdfast

TTL, TIMEOUT = float(os.environ["TTL"]), float(os.environ["PROGRESS_TIMEOUT"])
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def report(step: str) -> str:
    with opener.open(f"{os.environ['BACKEND']}/{step}") as reply:
        return str(reply.read().decode())


def take_turn(lease: holdfast.Lease) -> None:
    order = report("turn")
    if order == "idle":
        lease.ended.wait()
    elif order == "block":
        ctypes.PyDLL(None).sleep(int(3 * TTL))  # It keeps the GIL.
    elif order == "spin":
        end = time.monotonic() + 2 * TTL
        while time.monotonic() < end:
            lease.progress()
    lease.progress()
    report("write")


report("ready")
while True:
    try:
        with holdfast.elect("leader", "python", ttl=TTL, progress_timeout=TIMEOUT) as lease:
            while True:
                take_turn(lease)
    except holdfast.LostError as error:
        code = error.code
    report(f"end?{code}")
