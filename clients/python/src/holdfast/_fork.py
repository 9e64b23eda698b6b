"""The reset of what a forked child must not share with its parent.

Servers such as uWSGI fork in C, without Python's hooks, so each entry point also compares the pid.
"""

import _thread
import contextlib
import os
from collections.abc import Callable

_pid = os.getpid()  # of the process to which the package's state belongs
_resets: list[Callable[[], object]] = []
_mutexes: dict[int, _thread.RLock] = {}  # by pid, because an inherited mutex may be locked for good


def at_fork(reset: Callable[[], object]) -> None:
    """Call reset in each forked child before it uses the package. It must not take an inherited mutex."""
    _resets.append(reset)


def notice_fork() -> None:
    """Run the resets if this process is new. Other threads that arrive meanwhile wait for them."""
    global _pid
    if (pid := os.getpid()) == _pid:
        return
    with _mutexes.setdefault(pid, _thread.RLock()):
        if pid != _pid:
            for reset in _resets:
                reset()
            _pid = pid


def _after_announced_fork() -> None:
    global _pid
    _pid = 0  # In a new namespace, a child can have its parent's pid.
    _mutexes.clear()
    notice_fork()


def _forget_waiters_at_each_fork() -> None:
    """Let the C library do a part of Python's own reset, without which a child that is forked in C crashes.

    CPython links all waiting threads into one table, through entries on their stacks. A child inherits the
    entries of the client's idle threads, and its new threads reuse those stacks. notice_fork would be too
    late, because the program's own threads may come first.
    """
    with contextlib.suppress(ImportError, AttributeError, OSError):  # Some builds of Python have no ctypes.
        import ctypes

        process = ctypes.PyDLL(None)
        forget = process["_PyParkingLot_AfterFork"]
        if hasattr(process, "__register_atfork"):  # glibc links pthread_atfork statically.
            process["__register_atfork"](None, None, forget, None)
        else:
            process.pthread_atfork(None, None, forget)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_announced_fork)
    _forget_waiters_at_each_fork()
