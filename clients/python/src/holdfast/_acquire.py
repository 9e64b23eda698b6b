"""The wait for a lease."""

import contextlib
import json
import os
import threading
from typing import Any

from ._errors import Error, LostError, UnavailableError
from ._http import PATIENCE, POLL_TIMEOUT, NoReply, agent, now
from ._lease import Lease


class Acquisition:
    """One wait for a lease. Another thread may abandon it."""

    def __init__(self, spec: dict[str, Any]) -> None:
        self._agent, self._spec = agent(), spec
        self._mutex = threading.Lock()  # guards the fields below
        self._path = ""
        self._abandoned = False

    def run(self) -> Lease:
        """Return a lease that is not renewed yet."""
        start, spec = now(), self._spec
        while True:
            with self._mutex:
                if self._abandoned:
                    raise Error("the wait was canceled", "abandoned")
                self._path = "/v1/leases/" + os.urandom(16).hex()
            try:
                return self._poll(spec)
            except LostError as loss:
                if loss.code not in ("abandoned", "expired"):
                    self._withdraw()
                    raise UnavailableError(
                        f"the lease ended before it could be used: {loss}", loss.code
                    ) from None
            except BaseException as error:
                if isinstance(error, NoReply) or not isinstance(error, Error):  # The agent has not refused.
                    self._withdraw()
                raise
            # This process was paused, and has lost its place.
            if spec.get("wait"):
                spec = spec | {"wait": max(0, self._spec["wait"] - (now() - start))}

    def _poll(self, spec: dict[str, Any]) -> Lease:
        body = json.dumps(spec).encode()
        wait = spec.get("wait")
        timeout = POLL_TIMEOUT if wait is None else min(max(wait, 0) + PATIENCE + 2, POLL_TIMEOUT)
        for _ in range(3):
            grant: dict[str, Any] = {}
            while not grant:
                grant, sent = self._agent.persist("PUT", self._path, body, timeout)
            if now() - sent < grant["valid"] / 2:
                return Lease(self._agent, self._path, spec["name"], grant, sent)
        raise LostError("the agent's replies take too long for this ttl", "unavailable")

    def abandon(self) -> None:
        """End the wait, and release the lease if it has been granted."""
        with self._mutex:
            self._abandoned = True
        if self._path:
            self._withdraw()

    def _withdraw(self) -> None:
        with contextlib.suppress(Error):  # The agent also ends a call whose caller is silent.
            self._agent.send("DELETE", self._path, b'{"outcome": "not_started"}', 1.0)
