"""The reset of what a forked child must not share with its parent.

Servers such as uWSGI fork in C, without Python's hooks, so each entry point also compares the pid.
"""

import _thread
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


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_announced_fork)
