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

_probe: contextvars.ContextVar[object] = contextvars.ContextVar("holdfast probe")


class Origin:
    """The thread and the task that have created this object."""

    __slots__ = ("thread", "_tasks", "_mark")

    def __init__(self, loop: Loop) -> None:
        self.thread, self._tasks = threading.get_ident(), _current_tasks(loop)
        self._mark: Any = _probe.set(None)  # Only the same context can use this token.

    def close(self) -> None:
        """Drop the reference to the context, which may refer to this object."""
        self._mark = None

    def is_this_thread(self) -> bool:
        return self.thread == threading.get_ident()

    def is_this_task(self) -> bool:
        if not self.is_this_thread() or self._tasks != _current_tasks(running_loop()):
            return False
        # Twisted has no object for the current task, but gives each a context.
        return self._is_this_context() or not _in_twisted()

    def _is_this_context(self) -> bool:
        try:
            _probe.reset(self._mark)
        except (ValueError, TypeError, RuntimeError):  # It is foreign, dropped, or used up by an interrupt.
            return False
        self._mark = _probe.set(None)
        return True


def _current_tasks(loop: Loop) -> "tuple[weakref.ref[Any] | None, weakref.ref[Any] | None]":
    """Return the task, loop or greenlet that runs this code, and Trio's task. Either can host the other.

    The references are weak, because the collection of an abandoned greenlet ends its blocks.
    """
    task = (asyncio.current_task(loop) or loop) if loop else child_greenlet()
    trio = _trio_task()
    return None if task is None else weakref.ref(task), None if trio is None else weakref.ref(trio)


def _trio_task() -> Any:
    if "trio" not in sys.modules:
        return None
    try:
        return sys.modules["trio"].lowlevel.current_task()
    except (AttributeError, RuntimeError):  # The module is being imported, or does not run this code.
        return None


def _in_twisted() -> bool:
    frame: FrameType | None = sys._getframe(1) if "twisted.internet.defer" in sys.modules else None
    while frame and frame.f_globals.get("__name__") != "twisted.internet.defer":
        frame = frame.f_back
    return frame is not None


def in_foreign_task() -> bool:
    """Report whether Trio or Twisted runs this code, so that a wait would stop their other tasks."""
    return _trio_task() is not None or _in_twisted()


def has_inherited_context() -> bool:
    """Report whether this is the context that a thread gets from its creator since Python 3.14."""
    if (context := getattr(threading.current_thread(), "_context", None)) is None:
        return False
    _probe.set(mark := object())
    return context.get(_probe) is mark
