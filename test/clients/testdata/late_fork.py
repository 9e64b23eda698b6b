"""Forks like a master of uWSGI without threads: in C, after seconds in which no other thread could run."""

import asyncio
import ctypes
import itertools
import os
import signal
import threading
import time

import holdfast

threading.Timer(0.3, holdfast.lock("k").acquire().release).start()
with holdfast.lock("k"):  # A wait also starts a poll.
    pass
for _ in range(5):  # An event loop also opens a stream.
    asyncio.run(holdfast.lock("loop")(asyncio.sleep)(0.01))
time.sleep(0.5)

libc = ctypes.PyDLL(None)  # Its calls keep the interpreter's lock, and no bytecode runs between these two.
_, child = itertools.chain(map(libc.sleep, [6]), itertools.starmap(libc.fork, [()]))
if child == 0:
    with holdfast.lock("k", wait=0):
        os._exit(0)
signal.signal(signal.SIGALRM, lambda *_: os.kill(child, signal.SIGKILL))
signal.alarm(60)
assert os.waitpid(child, 0)[1] == 0, "the child has hung or failed"
