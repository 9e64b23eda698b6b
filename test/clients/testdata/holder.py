"""Holds the locks that a test asks for. ../holder/main.go describes the protocol."""

import os
import queue
import sys
import threading
import time

import holdfast


def report(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def watch(lease, wake):
    lease.ended.wait()
    wake.put(None)


def hold(key, name, wake):
    try:
        with holdfast.lock(name) as lease:
            report(key, "begin", time.monotonic_ns())
            threading.Thread(target=watch, args=(lease, wake), daemon=True).start()
            wake.get()
            report(key, "end", time.monotonic_ns())
    except holdfast.Error as error:
        report(key, "lost" if isinstance(error, holdfast.LostError) else "failed", repr(error))
    else:
        report(key, "done")


holdfast.holders("any")  # starts the agent
report("ready")
wakes = {}
for line in sys.stdin:
    request, key, *name = line.split()
    if request == "unlock":
        wakes.pop(key).put(None)
    else:
        wakes[key] = queue.SimpleQueue()
        threading.Thread(target=hold, args=(key, *name, wakes[key]), daemon=True).start()
