"""A granted lease: its local deadline, its renewal and its release."""

import datetime
import json
import logging
import os
import threading
from collections.abc import Callable
from typing import Any

from ._errors import Error, LostError
from ._http import PATIENCE, RETRY_DELAY, Agent, now

_log = logging.getLogger("holdfast")


class Lease:
    """The right to work under a lock for a limited time. A thread renews it until its block ends."""

    name: str
    token: int
    """The fencing token. Pass it to the protected resource, which should reject smaller ones."""
    tick: datetime.datetime | None
    """For a tick, the instant for which the run was scheduled."""
    attempt: int | None
    """For a tick, 1 for its first run, 2 for the second, and so on."""
    ended: threading.Event
    """Set when the lease is lost or released. Use ``ended.wait(seconds)`` in place of a sleep."""

    def __init__(self, agent: Agent, path: str, name: str, grant: dict[str, Any], sent: float) -> None:
        self.name, self.token, self.attempt = name, int(grant["token"]), grant.get("attempt")
        self.tick = datetime.datetime.fromisoformat(grant["tick"]) if "tick" in grant else None
        self.ended = threading.Event()
        self._agent, self._path, self._pid = agent, path, os.getpid()
        self._on_loss: Callable[[], object] = lambda: None
        self._mutex = threading.RLock()  # guards the fields below; a signal handler may call check
        self._end: tuple[str, str] | None = None  # the message and the code
        self._deadline: float = sent + grant["valid"]
        self._renew_at: float = sent + grant["valid"] / 3

    def __repr__(self) -> str:
        return f"<holdfast.Lease {self.name!r} with token {self.token}>"

    def check(self) -> None:
        """Raise LostError if the lease has ended. This reads the clock and sends no request."""
        if loss := self._loss():
            raise loss

    def remaining(self) -> float:
        """Return for how many seconds the lease is valid without a renewal, or 0 if it has ended."""
        return 0.0 if self._loss() else max(0.0, self._deadline - now())

    def _loss(self) -> LostError | None:
        if self._pid != os.getpid():
            return LostError(f"the lease on {self.name!r} belongs to the parent process", "forked")
        with self._mutex:
            if now() >= self._deadline:
                self._finish("it was not renewed in time, so another owner may have the lock", "expired")
            return self._end and LostError(*self._end)

    def _finish(self, reason: str, code: str) -> None:
        with self._mutex:
            if not self._end:
                self._end = f"the lease on {self.name!r} has ended: {reason}", code
                self.ended.set()

    def _keep(self) -> None:
        """Renew until the lease ends."""
        while left := self.remaining():
            if (pause := min(self._renew_at - now(), left)) > 0:
                self.ended.wait(min(pause, 1.0))  # This wait does not count a suspend.
            else:
                self._renew(timeout=min(max(left / 3, RETRY_DELAY), left))
        self._on_loss()

    def _renew(self, timeout: float) -> None:
        sent = now()
        try:
            grant = self._agent.send("POST", self._path + "/renew", None, timeout)
        except LostError as loss:
            self._finish(str(loss), loss.code)
            return
        except Error:
            grant = {}
        with self._mutex:
            # A reply never revives a lease, because the program may have seen that it was lost.
            if grant.get("token") == str(self.token) and not self._loss():
                self._deadline = max(self._deadline, sent + grant["valid"])
            self._renew_at = max(sent + grant.get("valid", 0) / 3, now() + RETRY_DELAY)

    def _stop(self) -> LostError | None:
        """End the lease when its block ends, and return its loss if that came first."""
        loss = self._loss()
        if self._pid == os.getpid():
            self._finish("it was released", "released")
        return loss

    def _release(self, loss: LostError | None, error: BaseException | None) -> LostError | None:
        """Tell the agent how the block has ended. Return the loss, or one that the agent knows of."""
        if self._pid != os.getpid():
            return loss
        cause = loss or error
        if cause is None or isinstance(cause, SystemExit) and not cause.code:
            report = {"outcome": "succeeded"}
        else:  # The message may contain secrets.
            outcome = "failed" if isinstance(cause, Exception) else "interrupted"
            report = {"outcome": outcome, "details": type(cause).__name__}
        body = json.dumps(report).encode() if self.tick else None  # A body takes a second packet.
        try:
            self._agent.persist("DELETE", self._path, body, PATIENCE + 2)
        except Error as failure:
            if failure.code in ("lost", "revoked", "max_hold"):
                return LostError(f"the lease on {self.name!r} has ended: {failure}", failure.code)
            if not loss:  # The work is done, and an error might make the program repeat it.
                _log.warning("the release of %r was not confirmed: %s", self.name, failure)
        return loss
