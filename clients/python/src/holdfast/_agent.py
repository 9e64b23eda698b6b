"""Requests to one agent. All of them are safe to repeat."""

import contextlib
import json
import math
import os
import sys
import urllib.parse
import weakref
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ._clock import now
from ._errors import Error, HeldError, LostError, NotDueError, UnavailableError
from ._holder import holder_from
from ._http import Connection
from ._report import warn_once
from ._threads import in_background, sleep
from ._transport import Broken

LONG_TIMEOUT = 25.0  # The agent answers a waiting request after at most 20 s.
PATIENCE = 3.0  # for how long a request without a reply is repeated
RETRY_DELAY = 0.05
_MAX_IDLE = 8
_UPGRADE_INTERVAL = 10.0  # after a failure
_UPGRADE = "Connection: Upgrade\r\nUpgrade: holdfast\r\n"
_ENCODER = json.JSONEncoder(allow_nan=False)
_BATCH = "/v1/batch"
_PORTS = {"http": 80, "https": 443}
_HOW_TO_START = "start this program with: holdfast agent -- python3 app.py"
_HOW_TO_TRUST = "give the agent a valid certificate for that host, and name its authority in SSL_CERT_FILE"


class NoReply(UnavailableError):
    """The request may or may not have reached the agent."""


class Reply(NamedTuple):
    status: int
    body: dict[str, Any]

    def fields(self, warn: Callable[[str], None] = warn_once) -> dict[str, Any]:
        """Return the body, which may be empty, or raise the problem that it describes."""
        for text in self.body.get("warnings") or ():
            warn(text)
        if self.status < 300:
            return self.body
        raise self._problem()

    def _problem(self) -> Error:
        code = self.body["code"]
        by_code = {"held": HeldError, "not_due": NotDueError}.get(code, Error)
        error = {410: LostError, 503: UnavailableError}.get(self.status, by_code)(self.body["error"], code)
        if isinstance(error, HeldError) and "holder" in self.body:
            error.holder = holder_from(self.body["holder"])
        return error


def encode(fields: object) -> bytes:
    try:
        return _ENCODER.encode(fields).encode()
    except ValueError:  # It would spoil the other requests of its batch.
        raise Error("an option is not a finite number", "invalid") from None


def _decode(text: bytes) -> object:
    try:
        return json.loads(text.decode()) if text else None
    except json.JSONDecodeError, UnicodeDecodeError:
        return None


def _answers(body: dict[str, Any], path: str, ids: Sequence[str]) -> bool:
    """Report whether a reply can be the one for these leases. Outside a batch, only a grant names one."""
    if path != _BATCH:
        return not ids or body.get("id", ids[0]) == ids[0]
    results = body.get("replies")
    if not isinstance(results, list) or len(results) != len(ids):
        return False
    return [result.get("id") for result in results if isinstance(result, dict)] == list(ids)


def program() -> dict[str, Any]:
    """Return how operators see this process."""
    path = sys.argv[0] if getattr(sys, "argv", None) else ""
    folder, name = os.path.split(path)
    if name == "__main__.py":
        name = os.path.basename(folder)
    name = "".join(filter(str.isprintable, name))[:60]
    return {"program": "python" if name in ("", "-", "-c", "-m") else name, "pid": os.getpid()}


class Agent:
    """The address of an agent, and the connections to it."""

    def __init__(self, url: str, token: str, exited: Callable[[], bool] | None = None) -> None:
        """Only a private agent has the function exited."""
        try:
            parts = urllib.parse.urlsplit(url if "://" in url else "http://" + url)
            host = parts.hostname or ""
            self._host = host if host.isascii() else host.encode("idna").decode()
            self._port, self._tls = parts.port or _PORTS[parts.scheme], _PORTS[parts.scheme] == 443
        except KeyError, ValueError:
            self._host = ""
        if not self._host or " " in self._host or not self._host.isprintable():
            raise Error("HOLDFAST_AGENT is not an address like http://127.0.0.1:7421", "invalid")
        if not (token and token.isascii() and token.isprintable()):
            raise Error(
                "HOLDFAST_AGENT_TOKEN is missing or invalid; set it to the agent's token", "unauthorized"
            )
        self._address = f"[{self._host}]:{self._port}" if ":" in self._host else f"{self._host}:{self._port}"
        self._headers = (
            f"Host: {self._address}\r\nAuthorization: Bearer {token}\r\nContent-Type: application/json\r\n"
        )
        self._exited, self._closed = exited, False
        self._idle: list[Connection] = []
        self._connections: weakref.WeakSet[Connection] = weakref.WeakSet()
        self.features: list[str] = []  # from the reply to hello
        self._streams: list[Connection] = []  # the idle ones
        self._next_upgrade = math.inf if self._tls else 0.0  # A reader and a writer cannot share TLS.

    def gone(self) -> bool:
        """Report whether this agent is known never to answer again."""
        return self._closed or self._exited is not None and self._exited()

    def close(self, forked: bool = False) -> None:
        """Refuse further requests. A forked child also closes the connections of its parent's threads."""
        self._closed = True
        self.close_idle()
        for connection in list(self._connections) if forked else ():
            connection.close()

    def close_idle(self) -> None:
        for idle in (self._idle, self._streams):
            with contextlib.suppress(IndexError):
                while True:
                    idle.pop().close()

    def connection(self) -> Connection:
        """Return a connection that no other request uses."""
        self._connections.add(connection := Connection(self._host, self._port, self._tls))
        return connection

    def take_stream(self) -> Connection | None:
        """Return a connection that carries lines. If none is idle, open one for a later call."""
        with contextlib.suppress(IndexError):
            while not (connection := self._streams.pop()).is_quiet():
                self.drop_stream(connection)
            return connection
        if "stream" in self.features and now() >= self._next_upgrade and not self._closed:
            self._next_upgrade = now() + _UPGRADE_INTERVAL
            with contextlib.suppress(RuntimeError):  # No thread is left.
                in_background(self._upgrade)
        return None

    def keep_stream(self, connection: Connection) -> None:
        self._keep(connection, self._streams)

    def drop_stream(self, connection: Connection) -> None:
        """Close a stream that has failed. The next one might fail too, so batches serve for a while."""
        self._next_upgrade = now() + _UPGRADE_INTERVAL
        connection.close()

    def _keep(self, connection: Connection, idle: list[Connection]) -> None:
        if len(idle) >= _MAX_IDLE:
            return connection.close()
        idle.append(connection)
        if self._closed:
            self.close_idle()

    def _upgrade(self) -> None:
        connection = self.connection()
        request = self._format("POST", "/v1/stream", encode(program()), _UPGRADE)
        with contextlib.suppress(Broken):
            if connection.exchange(request, PATIENCE)[0] == 101:
                self.keep_stream(connection)
                self._next_upgrade = 0
                return
        connection.close()

    def _format(self, method: str, path: str, body: bytes, headers: str = "") -> bytes:
        head = f"{method} {path} HTTP/1.1\r\n{self._headers}{headers}Content-Length: {len(body)}\r\n\r\n"
        return head.encode() + body

    def send(
        self,
        method: str,
        path: str,
        body: bytes,
        timeout: float,
        on: Connection | None = None,
        ids: Sequence[str] = (),
    ) -> Reply:
        """Send a request once. ids has the IDs of the leases that it concerns."""
        if self._closed:
            raise self._no_reply("it was closed")
        try:
            connection = on or self._idle.pop()
        except IndexError:
            connection = self.connection()
        try:
            status, text = connection.exchange(self._format(method, path, body), timeout)
        except Broken as error:
            if error.timed_out:  # A firewall may have forgotten the other connections too.
                self.close_idle()
            raise self._no_reply(str(error)) from None
        try:
            reply = self.reply(status, _decode(text))
            if reply.status == 200 and not _answers(reply.body, path, ids):
                raise self._no_reply("the reply belongs to another request")
        except NoReply:
            connection.close()  # Its next reply could be the one that is missing here.
            raise
        if not on:
            self._keep(connection, self._idle)
        return reply

    def persist(self, method: str, path: str, body: bytes, timeout: float, ids: Sequence[str] = ()) -> Reply:
        """Like send, but repeat the request for a while."""
        give_up = None
        while True:
            try:
                return self.send(method, path, body, timeout, None, ids)
            except NoReply:
                give_up = give_up or now() + PATIENCE
                if now() >= give_up or self.gone():
                    raise
            sleep(RETRY_DELAY)

    def batch(
        self,
        head: bytes,
        ids: Sequence[str],
        requests: Sequence[bytes],
        timeout: float,
        on: Connection | None = None,
    ) -> list[Reply]:
        """Return a reply for each request. head has further fields."""
        body = b'{%s"requests": [%s]}' % (head, b",".join(requests))
        reply = self.send("POST", _BATCH, body, timeout, on, ids)
        if reply.status >= 300:
            return [reply] * len(requests)
        if reply.status != 200:
            raise self.stranger(reply.status)
        return [self.reply(each.get("status"), each.get("body")) for each in reply.body["replies"]]

    def stranger(self, status: object) -> NoReply:
        """Return the error for a reply that no agent would give."""
        return self._no_reply(f"something else answered with HTTP status {status}")

    def reply(self, status: int, body: object) -> Reply:
        """Raise NoReply if no agent would give this reply."""
        if status in (202, 204):
            return Reply(status, body if isinstance(body, dict) else {})
        if isinstance(body, dict) and (status == 200 or status >= 400 and "code" in body and "error" in body):
            return Reply(status, body)
        raise self.stranger(status)

    def _no_reply(self, cause: str) -> NoReply:
        if self._exited:
            return NoReply(f"no reply from this program's agent ({cause})", "no_agent")
        remedy = _HOW_TO_TRUST if "CERTIFICATE_VERIFY_FAILED" in cause else _HOW_TO_START
        return NoReply(f"no reply from an agent at {self._address} ({cause}); {remedy}", "no_agent")
