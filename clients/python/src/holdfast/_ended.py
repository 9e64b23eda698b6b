"""The end of a lease. The renewer refers to this and not to the lease, which the program may drop."""

import contextlib
import math
import threading

from ._clock import now
from ._green import Job
from ._hold import Hold
from ._report import Event, emit, hooks, later, log
from ._threads import Latch


class Ended(threading.Event):
    """An event that also reads the clock, so that it is right after a suspend or a fork.

    It has none of its base's state, which no real thread could use after a patch by gevent.
    """

    def __init__(self, holds: list[Hold]) -> None:
        self._holds, self.latch = holds, Latch()
        self.on_loss: Job = lambda: None
        self._unlogged: list[str] = []

    def __repr__(self) -> str:
        return f"<threading.Event: {'set' if self.is_set() else 'unset'}>"

    def is_set(self) -> bool:
        return self.latch.is_open or any(hold.loss() for hold in self._holds)

    def set(self) -> None:
        self.latch.open()

    def clear(self) -> None:
        """Do nothing, because nothing revives a lease."""

    def wait(self, timeout: float | None = None) -> bool:
        end = math.inf if timeout is None else now() + timeout
        while not self.is_set():
            if (left := end - now()) <= 0:
                return False
            self.latch.wait(min(left, 1.0))
        return True

    def lose(self, hold: Hold, code: str) -> None:
        self.set()
        self.on_loss()
        if code != "max_hold":  # The program has asked for that end, and may reach it in every turn.
            self._unlogged.append(str(hold.loss()))
            later(self.log_losses)
        if hooks:
            event = Event("lost", hold.name, now() - hold.began, hold.token, code)
            later(lambda: emit(event))

    def log_losses(self) -> None:
        """Log each loss once. A release calls this too, in case the program exits next."""
        while self._unlogged:
            with contextlib.suppress(IndexError):  # Another thread may take the last one.
                log.warning("%s", self._unlogged.pop(0))
