"""Releases that no caller waits for. The program's exit does."""

import sys

from ._clock import now
from ._fork import at_fork
from ._green import Job
from ._threads import Latch, in_background

_EXIT_LIMIT = 5.0

_running: set[Latch] = set()
at_fork(_running.clear)


def run_errand(job: Job) -> None:
    """Run job in the background, or here if no thread can start."""
    done = Latch()

    def run() -> None:
        try:
            job()
        finally:
            _running.discard(done)
            done.open()

    if sys.is_finalizing():
        return run()
    _running.add(done)
    try:
        in_background(run)
    except RuntimeError:
        run()


def await_errands() -> None:
    give_up = now() + _EXIT_LIMIT
    for done in _running.copy():
        done.wait(max(give_up - now(), 0))
