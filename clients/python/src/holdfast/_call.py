"""A request for one lease."""

from collections.abc import Callable
from typing import Any

from ._agent import Reply, encode
from ._clock import now
from ._errors import Error
from ._report import log, warn_once
from ._threads import Latch

_RELEASE_LIMIT = 4.0  # for how long a block waits for the store to confirm its release


class Blocked(Error):
    """A call has stopped waiting because of its obstacle. The agent has not heard of that."""


class Call:
    """A request for one lease, which is repeated until it has a result."""

    def __init__(self, request: dict[str, Any], timeout: float, patient: bool = True) -> None:
        """A call that is not patient is sent once, and 202 counts as its result."""
        self.id: str = request["id"]
        self.acquires: bool = request["op"] in ("acquire", "adopt")
        self.releases: bool = request["op"] == "release"
        self.request, self.text, self.timeout, self.patient = request, encode(request), timeout, patient
        self.records = False  # It is a release that waits while the agent tries to record an outcome.
        self.obstacle: Callable[[], str | None] | None = None  # returns a reason to stop waiting
        self.line = 0  # its number on a stream
        self.done = Latch()  # It opens when result is set.
        self.result: Reply | Exception | None = None
        self.started = self.sent = now()
        self.give_up: float | None = None  # set while there is no reply
        self.parked = False  # It has got 202, and waits for the poll.
        self.again = False  # The poll has named it while it was in flight.

    def fields(self) -> dict[str, Any]:
        """Return the body of the result, or raise its error."""
        if isinstance(self.result, Error):  # The calls of a batch share it.
            raise type(self.result)(str(self.result), self.result.code)
        if isinstance(self.result, Exception):
            raise self.result
        assert self.result is not None
        return self.result.fields(log.warning if self.releases else warn_once)

    def overdue(self) -> bool:
        return self.releases and not self.records and now() > self.started + _RELEASE_LIMIT
