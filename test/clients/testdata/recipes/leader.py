"""A candidate for the recipe's leadership. The test hears of each step, and decides when it ends."""

import os
import pathlib
import signal
import sys
import threading
import time
import urllib.request
from typing import Any

import holdfast

locks = holdfast.connect(os.environ["HOLDFAST_STORE"])
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def report(step: str) -> None:
    with opener.open(f"{os.environ['BACKEND']}/{step}") as reply:
        if reply.read() == b"failed":
            raise RuntimeError("failed")


def take_turn(deadline: float) -> None:
    report("turn")
    if time.monotonic() < deadline:
        report("write")


def take_fenced_turn(lease: holdfast.Lease) -> None:
    report("turn")
    lease.check()
    report("write")


def lead_with_renewals(ttl: float) -> None:
    with locks.lock("lock:leader", ttl=ttl) as lease:
        while True:
            take_fenced_turn(lease)


def detach_and_report(lease: holdfast.Lease, detach: Any = holdfast.Lease.detach) -> str:
    """Let the test delay the reply of a detach."""
    handle = detach(lease)
    report("detached")
    return handle


holdfast.Lease.detach = detach_and_report
names: dict[str, Any] = {
    "holdfast": holdfast,
    "locks": locks,
    "take_turn": take_turn,
    "take_fenced_turn": take_fenced_turn,
}
for file in ("leader.py", "fenced_leader.py"):
    exec(pathlib.Path(file).read_text(), names)
forms = {"plain": names["lead"], "fenced": names["lead_fenced"], "renewed": lead_with_renewals}

signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
try:
    report(f"ready?{os.getpid()}")
    forms[os.environ["FORM"]](float(os.environ["TTL"]))
except SystemExit:
    report("end?stopped")
except holdfast.Error as error:
    print(error, flush=True)
    report(f"end?{'invalid' if error.code == 'invalid' else type(error).__name__}")
except RuntimeError:
    report("end?failed")
threading.Event().wait()  # An exit would hide a lease that is still renewed.
