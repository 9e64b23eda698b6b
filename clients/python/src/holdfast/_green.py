"""Waits that let the other greenlets of gevent or eventlet run.

A program may have patched any part of the standard library, at any time. So the client uses only real
threads, locks and sockets, and a caller waits through the hub of its thread if that has one.
"""

import abc
import collections
import contextlib
import importlib.util
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any

Job = Callable[[], object]
Waiter = tuple[Job, Callable[[float], object]]
"""A function that any thread calls to wake the caller, and one that waits for that for some seconds."""

_PUMP_PERIOD = 0.003


class Hub(abc.ABC):
    """The scheduler of one thread's greenlets."""

    @abc.abstractmethod
    def post(self, job: Job) -> bool:
        """Run job among the greenlets, from any thread. Return False if they never will run again."""

    @abc.abstractmethod
    def waiter(self) -> Waiter: ...

    @abc.abstractmethod
    def await_input(self, descriptor: int, timeout: float, error: Exception) -> None:
        """Wait until a socket can be read, or raise error."""


class _Gevent(Hub):
    """This avoids run_callback_threadsafe, which spoils the loop's count of watchers if it meets a timer."""

    def __init__(self, hub: Any) -> None:
        self._hub = hub
        self._jobs: collections.deque[Job] = collections.deque()
        self._alarm = hub.loop.async_(ref=False)
        self._alarm.start(self._schedule_jobs)

    def post(self, job: Job) -> bool:
        if self._hub.loop is None:  # The hub was destroyed.
            return False
        self._jobs.append(job)
        with contextlib.suppress(Exception):  # That may happen meanwhile.
            self._alarm.send()
        return True

    def _schedule_jobs(self) -> None:
        while self._jobs:
            self._hub.loop.run_callback(self._jobs.popleft())

    def waiter(self) -> Waiter:
        event = importlib.import_module("gevent.event").Event()
        return lambda: self.post(event.set), event.wait

    def await_input(self, descriptor: int, timeout: float, error: Exception) -> None:
        importlib.import_module("gevent.socket").wait_read(descriptor, timeout, error)


class _Eventlet(Hub):
    """No other thread can wake this hub, so one greenlet looks for jobs while any caller waits."""

    def __init__(self) -> None:
        self._eventlet: Any = sys.modules["eventlet"]
        self._jobs: collections.deque[Job] = collections.deque()
        self._waiting, self._pumping = 0, False

    def post(self, job: Job) -> bool:
        self._jobs.append(job)
        return True

    def waiter(self) -> Waiter:
        semaphore = self._eventlet.Semaphore(0)

        def wait(timeout: float) -> None:
            if not self._pumping:
                self._eventlet.spawn_n(self._pump)
                self._pumping = True
            self._waiting += 1
            try:
                semaphore.acquire(timeout=timeout)
            finally:
                self._waiting -= 1

        return lambda: self.post(semaphore.release), wait

    def _pump(self) -> None:
        try:
            while self._waiting:
                while self._jobs:
                    self._jobs.popleft()()
                self._eventlet.sleep(_PUMP_PERIOD)
        finally:
            self._pumping = False

    def await_input(self, descriptor: int, timeout: float, error: Exception) -> None:
        self._eventlet.hubs.trampoline(descriptor, read=True, timeout=timeout, timeout_exc=error)


def current_greenlet() -> Any:
    return sys.modules["greenlet"].getcurrent()


def child_greenlet() -> Any:
    """Return the current greenlet, or None for a thread's main one, which also runs before the import."""
    if "greenlet" not in sys.modules:
        return None
    try:
        greenlet = current_greenlet()
        return None if greenlet.parent is None else greenlet
    except AttributeError, RuntimeError:  # Another thread is importing the module, or the program exits.
        return None


def current_hub() -> Hub | None:
    """Return the hub of this thread. Without one it has no other greenlets, and may block."""
    if "greenlet" not in sys.modules or sys.is_finalizing():
        return None
    find = getattr(sys.modules.get("gevent._hub_local"), "get_hub_if_exists", None)
    if find and (hub := find()) is not None:
        return _adapt(hub, hub, lambda: _Gevent(hub))
    local = getattr(sys.modules.get("eventlet.hubs"), "_threadlocal", None)
    if (hub := getattr(local, "hub", None)) is not None:
        return _adapt(hub, hub.greenlet, _Eventlet)
    return None


def _adapt(hub: Any, greenlet: object, create: Callable[[], Hub]) -> Hub | None:
    if current_greenlet() is greenlet:  # A signal handler may run there, and cannot switch.
        return None
    if not hasattr(hub, "_holdfast"):
        hub._holdfast = create()
    adapter: Hub = hub._holdfast
    return adapter


def unpatched_start() -> Any:
    """Return the function that starts a real thread, if a library has replaced threads by greenlets."""
    if gevent := sys.modules.get("gevent.monkey"):
        if gevent.is_module_patched("threading") or gevent.is_module_patched("_thread"):
            return gevent.get_original("_thread", "start_new_thread")
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.is_monkey_patched("thread"):
        return eventlet.original("_thread").start_new_thread
    return None


def unpatched(module: ModuleType) -> Any:
    """Return a module of the standard library, or a new copy if it may have been patched."""
    spec = module.__spec__
    if spec and spec.loader and ("gevent.monkey" in sys.modules or "eventlet.patcher" in sys.modules):
        module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
    return module
