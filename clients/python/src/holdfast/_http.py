"""Requests to the agent. All of them are safe to repeat."""

import atexit
import contextlib
import functools
import http.client
import json
import os
import time
import urllib.parse
from typing import Any

from ._errors import Error, HeldError, LostError, NotDueError, UnavailableError

POLL_TIMEOUT = 25.0  # The agent answers a waiting request after 20 s.
PATIENCE = 3.0  # for how long a request without a reply is repeated
RETRY_DELAY = 0.05
_MAX_IDLE = 16
_CONNECTIONS: dict[str, type[http.client.HTTPConnection]] = {
    "http": http.client.HTTPConnection,
    "https": http.client.HTTPSConnection,
}
_HOW_TO_START = "start this program with: holdfast agent -- python3 app.py"


class NoReply(UnavailableError):
    """The request may or may not have reached the agent."""


def now() -> float:
    """Return the seconds on a clock that counts the time in which the machine is suspended."""
    for name in ("CLOCK_BOOTTIME", "CLOCK_MONOTONIC"):  # The second one counts it on macOS.
        if hasattr(time, name):
            return time.clock_gettime(getattr(time, name))
    return time.monotonic()


class Agent:
    """The connections to one agent. Each request has its own, so no wait can delay a renewal."""

    def __init__(self, url: str, token: str) -> None:
        if not url:
            raise UnavailableError(f"HOLDFAST_AGENT is not set; {_HOW_TO_START}", "no_agent")
        try:
            parts = urllib.parse.urlsplit(url if "://" in url else "http://" + url)
            self._type = _CONNECTIONS[parts.scheme]
            self._host, self._port = parts.hostname or "", parts.port or self._type.default_port
        except (KeyError, ValueError):
            self._host = ""
        if not self._host or " " in self._host:
            raise Error("HOLDFAST_AGENT is not an address like http://127.0.0.1:7421", "invalid")
        if not (token and token.isascii() and token.isprintable()):
            raise Error(
                "HOLDFAST_AGENT_TOKEN is missing or invalid; set it to the agent's token", "unauthorized"
            )
        self._headers = {"Authorization": "Bearer " + token, "Content-Type": "application/json"}
        self._idle: list[http.client.HTTPConnection] = []
        atexit.register(self._close_idle)
        if hasattr(os, "register_at_fork"):  # A child would read its parent's replies.
            os.register_at_fork(after_in_child=self._close_idle)

    def _close_idle(self) -> None:
        while self._idle:
            self._idle.pop().close()

    def send(self, method: str, path: str, body: bytes | None, timeout: float) -> dict[str, Any]:
        """Return the fields of the reply, of which 202 and 204 have none."""
        with contextlib.suppress(IndexError):
            try:
                return self._exchange(self._idle.pop(), method, path, body, timeout)
            except NoReply as error:  # The agent closes idle connections.
                if isinstance(error.__context__, TimeoutError):
                    raise
        return self._exchange(self._type(self._host, self._port), method, path, body, timeout)

    def persist(
        self, method: str, path: str, body: bytes | None, timeout: float
    ) -> tuple[dict[str, Any], float]:
        """Like send, but repeat the request for a while. Also return when it was last sent."""
        give_up = None
        while True:
            sent = now()
            try:
                return self.send(method, path, body, timeout), sent
            except NoReply:
                give_up = give_up or now() + PATIENCE
                if now() >= give_up:
                    raise
            time.sleep(RETRY_DELAY)

    def _exchange(
        self, conn: http.client.HTTPConnection, method: str, path: str, body: bytes | None, timeout: float
    ) -> dict[str, Any]:
        reusable = False
        try:
            conn.timeout = timeout
            if conn.sock:
                conn.sock.settimeout(timeout)
            conn.request(method, path, body, self._headers)
            response = conn.getresponse()
            text = response.read()
            reusable = len(self._idle) < _MAX_IDLE
        except (OSError, http.client.HTTPException) as error:
            raise self._no_reply(str(error)) from None
        finally:
            if reusable:
                self._idle.append(conn)
            else:
                conn.close()
        return self._decode(response.status, text)

    def _decode(self, status: int, text: bytes) -> dict[str, Any]:
        if status in (202, 204):
            return {}
        try:
            fields = dict(json.loads(text))
            if status == 200 and "token" in fields:
                return fields
            message, code = fields["error"], fields["code"]
        except (KeyError, TypeError, ValueError):
            raise self._no_reply(f"something else answered with HTTP status {status}") from None
        by_code = {"held": HeldError, "not_due": NotDueError}.get(code, Error)
        raise {410: LostError, 503: UnavailableError}.get(status, by_code)(message, code)

    def _no_reply(self, cause: str) -> NoReply:
        return NoReply(
            f"no reply from an agent at {self._host}:{self._port} ({cause}); {_HOW_TO_START}", "no_agent"
        )


_agent_at = functools.cache(Agent)


def agent() -> Agent:
    """Return the agent that the environment names."""
    return _agent_at(os.getenv("HOLDFAST_AGENT", "").strip(), os.getenv("HOLDFAST_AGENT_TOKEN", "").strip())
