"""The client's background threads, and waits for them.

They are real threads also under gevent and eventlet, so they may share only the locks of _thread.RLock and
the queues of _queue, which are never patched.

No thread of an idle program wakes by itself. A child that is forked in C hangs if another thread had or
wanted the interpreter's lock at that moment, and some servers keep that lock from their start to each fork.
"""

import _queue
import _thread
import contextlib
import sys
import threading
from collections.abc import Callable

from ._fork import at_fork
from ._green import Job, Waiter, current_hub, unpatched_start

_MAX_IDLE = 8

_idle: list[_queue.SimpleQueue[Job]] = []  # the inboxes of the idle threads
at_fork(_idle.clear)

Mutex = _thread.RLock


def locking(mutex: _thread.RLock) -> contextlib.AbstractContextManager[object]:
    """Return the mutex, unless the exit has stopped all other threads, one of which may own it."""
    return _thread.RLock() if sys.is_finalizing() else mutex


def start_thread(job: Job, name: str) -> None:
    """Run job on a new thread, or raise RuntimeError."""
    if start := unpatched_start():
        start(job, ())
    else:
        threading.Thread(target=job, name=name, daemon=True).start()


def in_background(job: Job) -> None:
    """Run job on an idle thread or a new one. Callers limit their jobs."""
    try:
        _idle.pop().put(job)
    except IndexError:
        inbox: _queue.SimpleQueue[Job] = _queue.SimpleQueue()
        inbox.put(job)
        start_thread(lambda: _serve(inbox), "holdfast")


def _serve(inbox: _queue.SimpleQueue[Job]) -> None:
    while True:
        inbox.get()()
        if len(_idle) >= _MAX_IDLE:
            return
        _idle.append(inbox)


class Latch:
    """Any thread opens it, once. Threads and greenlets can wait for that."""

    def __init__(self) -> None:
        self.is_open = False
        self._wakers: set[Job] = set()

    def open(self) -> None:
        self.is_open = True
        for wake in self._wakers.copy():
            wake()

    def notify(self, wake: Job) -> None:
        """Call wake at least once when the latch is open."""
        self._wakers.add(wake)
        if self.is_open:
            wake()

    def wait(self, timeout: float) -> bool:
        """Report whether the latch is open within some seconds."""
        if not self.is_open:
            wake, wait = hub.waiter() if (hub := current_hub()) else _thread_waiter()
            try:
                self.notify(wake)
                wait(timeout)
            finally:
                self._wakers.discard(wake)
        return self.is_open

    def wait_a_while(self) -> bool:
        """Wait briefly on a thread, which Windows cannot interrupt meanwhile. Greenlets may be thousands."""
        return self.is_open or self.wait(30 if current_hub() else 1)


class Alarm:
    """Any thread or signal handler rings it. One thread waits for that."""

    def __init__(self) -> None:
        self._rings: _queue.SimpleQueue[None] = _queue.SimpleQueue()

    def ring(self) -> None:
        self._rings.put(None)

    def wait(self, timeout: float | None) -> None:
        """Return after some seconds, or once the alarm has rung since the last wait."""
        with contextlib.suppress(_queue.Empty):
            self._rings.get(timeout=timeout)
            while True:
                self._rings.get_nowait()


def _thread_waiter() -> Waiter:
    alarm = Alarm()
    return alarm.ring, alarm.wait


def sleep(seconds: float) -> None:
    Latch().wait(seconds)


class Task[T]:
    """A function whose result other threads wait for."""

    def __init__(self, function: Callable[[], T]) -> None:
        self._function, self.done = function, Latch()
        self._error: Exception | None = None

    def start(self) -> None:
        if sys.is_finalizing():
            self.run()
        else:
            in_background(self.run)

    def run(self) -> None:
        try:
            self._result = self._function()
        except Exception as error:
            self._error = error
        self.done.open()

    def result(self) -> T:
        while not self.done.wait_a_while():
            pass
        if self._error:
            raise self._error
        return self._result
