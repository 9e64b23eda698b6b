"""Tells the tasks of one thread apart: those of asyncio, Trio and Twisted, and greenlets."""

import asyncio
import contextvars
import sys
import threading
import weakref
from types import FrameType
from typing import Any

from ._green import child_greenlet
from ._session import Loop, running_loop

_TWISTED = "twisted.internet.defer"

_probe: contextvars.ContextVar[object] = contextvars.ContextVar("holdfast probe")


class Origin:
    """The thread and the task that have created this object."""

    __slots__ = ("_thread", "_tasks")

    def __init__(self, loop: Loop) -> None:
        self._thread, self._tasks = threading.get_ident(), _current_tasks(loop)

    def is_this_thread(self) -> bool:
        return self._thread == threading.get_ident()

    def is_this_task(self) -> bool:
        return self.is_this_thread() and self._tasks == _current_tasks(running_loop())


def _current_tasks(loop: Loop) -> list[weakref.ref[Any]]:
    """Return the tasks, event loop or greenlet that run this code. One kind can host another.

    The references are weak, because the collection of an abandoned greenlet ends its blocks.
    """
    task = (asyncio.current_task(loop) or loop) if loop else child_greenlet()
    tasks = [] if task is None else [weakref.ref(task)]
    if "trio" in sys.modules and (task := _trio_task()) is not None:
        tasks.append(weakref.ref(task))
    if _TWISTED in sys.modules and (task := _twisted_task()) is not None:
        tasks.append(weakref.ref(task))
    return tasks


def _trio_task() -> Any:
    try:
        return sys.modules["trio"].lowlevel.current_task()
    except AttributeError, RuntimeError:  # The module is being imported, or does not run this code.
        return None


def _twisted_task() -> Any:
    """Return the coroutine that Twisted is running, which it tells nobody.

    Its context would tell too, but a reference to that could keep an abandoned generator and its lock.
    """
    frame: FrameType | None = sys._getframe(1)
    while frame:
        if frame.f_code.co_name == "_inlineCallbacks" and frame.f_globals.get("__name__") == _TWISTED:
            return frame.f_locals.get("gen")
        frame = frame.f_back
    return None


def in_foreign_task() -> bool:
    """Report whether a task of Trio or Twisted runs this code, so that a wait would stop the others."""
    if "trio" in sys.modules and _trio_task() is not None:
        return True
    return _TWISTED in sys.modules and _twisted_task() is not None


def has_inherited_context() -> bool:
    """Report whether this is the context that a thread gets from its creator."""
    if (context := getattr(threading.current_thread(), "_context", None)) is None:
        return False
    _probe.set(mark := object())
    return context.get(_probe) is mark
