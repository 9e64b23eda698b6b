"""The client's background threads, also under gevent and eventlet."""

import sys
import threading
from collections.abc import Callable
from typing import Any

from ._fork import at_fork

_IDLE_LIMIT = 5.0

Job = Callable[[], object]

_idle: list["_Worker"] = []


at_fork(_idle.clear)


def in_background(job: Job) -> None:
    """Run job on an idle thread or a new one, which is a greenlet under gevent. Callers limit their jobs."""
    try:
        worker = _idle.pop()
    except IndexError:
        threading.Thread(target=_Worker(job).run, name="holdfast", daemon=True).start()
    else:
        worker.jobs.append(job)
        worker.alarm.release()


class _Worker:
    def __init__(self, job: Job) -> None:
        self.jobs = [job]
        self.alarm = threading.Lock()  # Unlike a SimpleQueue, it suits every kind of greenlet.
        self.alarm.acquire()

    def run(self) -> None:
        while True:
            self.jobs.pop()()
            _idle.append(self)
            if not self.alarm.acquire(timeout=_IDLE_LIMIT):
                try:
                    return _idle.remove(self)
                except ValueError:  # A job is on its way.
                    self.alarm.acquire()


def _unpatched_start() -> Any:
    """Return the function that starts a real thread, if a library has replaced threads by greenlets."""
    if (gevent := sys.modules.get("gevent.monkey")) and gevent.is_module_patched("threading"):
        return gevent.get_original("_thread", "start_new_thread")
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.is_monkey_patched("thread"):
        return eventlet.original("_thread").start_new_thread
    return None


def green() -> bool:
    """Report whether the locks and events of the module threading serve greenlets."""
    return _unpatched_start() is not None


def start_native(job: Job, name: str) -> None:
    """Run job on a real thread, which a busy greenlet cannot delay.

    Such a thread may share only the locks of _thread.RLock and the queues of _queue, which are never patched.
    """
    if start := _unpatched_start():
        start(job, ())
    else:
        threading.Thread(target=job, name=name, daemon=True).start()
