"""The grant of one name, and its local deadline."""

import math
import os
from collections.abc import Callable
from typing import Any

from ._agent import RETRY_DELAY
from ._clock import now
from ._errors import LostError
from ._green import Job
from ._threads import Mutex, locking

PERIOD = 1.0  # between renewals, which also bring the news of a revocation
_VALID_SHARE = 0.88  # of the TTL, for a fresh grant; the rest is the margin and the allowance for drift


class Hold:
    """Once it has ended, nothing revives it. Any thread or signal handler may call its methods."""

    def __init__(
        self, key: str, name: str, grant: dict[str, Any], sent: float, progress_timeout: float | None = None
    ) -> None:
        self.id, self.name, self.token, self.grant = key, name, int(grant["token"]), grant
        self.began = now()
        self.on_loss: Callable[[Hold, str], object] | None = None
        self.warn_at = math.inf  # when the code that has acquired it will have waited long for its name
        self.reminder: tuple[float, Job] | None = None  # a time, and what the renewer's clock starts then
        self._progress_timeout = progress_timeout or math.inf
        self._pid = os.getpid()
        self._mutex = Mutex()  # guards the fields below
        self._end: tuple[str, str] | None = None  # the message and the code
        self.deadline = self.renew_at = 0.0
        self.ttl = 0.0  # an estimate, because no grant states it
        self._stalls_at = self.began + self._progress_timeout
        self._final = False
        self._accept(grant, sent)

    def inherited(self) -> bool:
        return self._pid != os.getpid()

    def ends_at(self) -> float:
        """Return when the hold ends without a renewal or progress."""
        return min(self.deadline, self._stalls_at)

    def stalled(self) -> bool:
        """Report whether the hold has ended for lack of progress."""
        return self._end is not None and self._end[1] == "no_progress"

    def loss(self) -> LostError | None:
        """Return why the hold has ended, if it has."""
        if self.inherited():
            return LostError(f"the lease on {self.name!r} belongs to the parent process", "forked")
        if not self._end and now() >= self.ends_at():
            with locking(self._mutex):
                if now() < self.ends_at():
                    return self.loss()
                if self._stalls_at < self.deadline:
                    self.end("it has reported no progress within its progress_timeout", "no_progress")
                elif self._final:
                    self.end("it has reached its max_hold", "max_hold")
                else:
                    self.end("it was not renewed in time, so another owner may have the lock", "expired")
        return LostError(*self._end) if self._end else None

    def end(self, reason: str, code: str, lost: bool = True) -> bool:
        """End the hold, and report whether it had not ended before."""
        with locking(self._mutex):
            if self._end:
                return False
            self._end = f"the lease on {self.name!r} has ended: {reason}", code
        if lost and self.on_loss:
            self.on_loss(self, code)
        self.reminder = None
        self.on_loss = None  # Otherwise each lease would be a cycle for the garbage collector.
        return True

    def progress(self) -> None:
        time = now()  # A pause after the check must not count as progress.
        with locking(self._mutex):
            if not self.loss():
                self._stalls_at = max(self._stalls_at, time + self._progress_timeout)

    def extend(self, grant: dict[str, Any], sent: float) -> None:
        with locking(self._mutex):
            # A reply never revives a lease, because the program may have seen that it was lost.
            if not self.loss():
                self._accept(grant, sent)

    def _accept(self, grant: dict[str, Any], sent: float) -> None:
        self.deadline = max(self.deadline, sent + grant["valid"])
        self.ttl = max(self.ttl, grant["valid"] / _VALID_SHARE)
        self._final = self._final or bool(grant.get("final"))
        pause = PERIOD if self._final else min(grant["valid"] / 3, PERIOD)
        self.renew_at = max(sent + pause, now() + min(RETRY_DELAY, grant["valid"] / 3), now() + 0.005)
