"""Warnings for the log, and events for the program's hooks."""

import _queue
import dataclasses
import inspect
import logging
from collections.abc import Callable
from typing import Literal

from ._fork import at_fork
from ._green import Job
from ._threads import start_thread

log = logging.getLogger("holdfast")

_MAX_WARNINGS = 1000
_warned: dict[str, None] = {}


def warn_once(text: str) -> None:
    if text not in _warned:
        if len(_warned) >= _MAX_WARNINGS:
            _warned.clear()
        _warned[text] = None
        log.warning("%s", text)


@dataclasses.dataclass(frozen=True)
class Event:
    """What has happened to one name. Each "acquired" is followed by one "released" or "lost"."""

    type: Literal["acquired", "failed", "released", "lost"]
    name: str
    seconds: float
    """How long the call has waited, for "acquired" and "failed". Otherwise, how long the lease has lasted."""
    token: int | None = None
    code: str = ""
    """The code of the error, for "failed" and "lost". It is "detached" if "released" stands for that."""


Hook = Callable[[Event], object]

hooks: dict[object, Hook] = {}
_later: list[_queue.SimpleQueue[Job]] = []
at_fork(_later.clear)


def on_event(hook: Hook) -> Callable[[], None]:
    """Call hook with each Event of this process, on any thread. Return a function that removes the hook."""
    if not callable(hook):
        raise TypeError("the hook must be a function of one event")
    if inspect.iscoroutinefunction(hook) or inspect.isgeneratorfunction(hook):
        raise TypeError("this hook would never run, because nothing awaits it; use a plain function")
    hooks[key := object()] = hook

    def remove() -> None:
        hooks.pop(key, None)

    return remove


def emit(event: Event) -> None:
    for hook in list(hooks.values()):
        try:
            hook(event)
        except Exception:
            log.exception("a hook for events has failed")


def later(job: Job) -> None:
    """Run job on a thread of its own, so that a slow hook or log cannot delay renewals."""
    if not _later:
        jobs: _queue.SimpleQueue[Job] = _queue.SimpleQueue()

        def deliver() -> None:
            while True:
                jobs.get()()

        try:
            start_thread(deliver, "holdfast events")
        except RuntimeError:  # No thread is left.
            return
        _later.append(jobs)
    _later[0].put(job)
