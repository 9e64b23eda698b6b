"""A time limit by signal strikes 3,000 times at random moments, and no lock stays held."""

import random
import signal
import sys
import time
import warnings

import holdfast

ROUNDS = 3000
lock = holdfast.lock("k", ttl=3600, wait=20)  # Only a release frees it in time.
decorated = lock(lambda: None)


class TimeLimit(Exception):
    pass


def strike(*_):
    raise TimeLimit


def in_block():
    with lock:
        pass


def on_lease():
    with lock.acquire():
        pass


def last_operator():
    with lock:
        signal.setitimer(signal.ITIMER_REAL, 0.001)
        _ = b"x" * 200_000_000


def interrupt(form, delay):
    try:
        signal.setitimer(signal.ITIMER_REAL, delay, 0)
        while signal.getitimer(signal.ITIMER_REAL)[0]:  # A finalizer can swallow the exception.
            form()
        time.sleep(0.001)
    except TimeLimit:
        pass


signal.signal(signal.SIGALRM, strike)
sys.unraisablehook = lambda _: None
warnings.filterwarnings("ignore", "coroutine .* was never awaited")
in_block()
interrupt(last_operator, 60)
in_block()
for _ in range(ROUNDS):
    interrupt(random.choice([in_block, decorated, on_lease]), random.uniform(0.00001, 0.003))
    in_block()
print("holders:", len(holdfast.holders("k")))
