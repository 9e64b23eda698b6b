"""Calls as lines of JSON on one connection. The agent answers each within 0.1 s, in any order.

A caller has such a connection only while it awaits a reply. So an idle program has no thread that reads, and
nothing on an event loop that a child could inherit.
"""

import _socket
import abc
import asyncio
import contextlib
import itertools
import json
from collections.abc import Callable
from typing import NamedTuple

from ._agent import Agent, NoReply, Reply
from ._call import Call
from ._clock import now
from ._fork import notice_fork
from ._http import Connection, from_socket
from ._threads import Mutex, in_background
from ._transport import CHUNK, Broken

_SILENCE_LIMIT = 2.0
_MAX_OPEN, _MAX_LINE = 1000, 2000
_MORE = getattr(_socket, "MSG_MORE", 0)  # Linux then waits for more data, but for no longer than 0.2 s.

_numbers = itertools.count(1)


class Owner(NamedTuple):
    """The caller whose calls a stream carries."""

    agent: Agent
    id: bytes
    on_replies: Callable[[list[Call], list[Reply]], object]
    on_end: Callable[[list[Call]], object]
    """It gets the calls without a reply. The agent may have performed them."""


def fits(call: Call) -> bool:
    return len(call.text) <= _MAX_LINE


def begin(
    connection: Connection, owner: Owner, loop: asyncio.AbstractEventLoop | None, first: Call
) -> Stream:
    """Return a stream that has taken its first call."""
    if loop:
        with contextlib.suppress(NotImplementedError):  # The default loop of Windows cannot watch a socket.
            return LoopStream(connection, owner, loop, first)
    return ThreadStream(connection, owner, first)


class Stream(abc.ABC):
    """A connection from its first open line to its last."""

    def __init__(self, connection: Connection, owner: Owner) -> None:
        self._connection, self._socket, self._owner = connection, connection.socket(), owner
        self.over = False
        self._open: dict[int, Call] = {}
        self._dropped: set[int] = set()  # the open lines whose replies nobody awaits
        self._rest = b""

    def send(self, call: Call) -> bool:
        """Report whether the stream has taken the call, which then comes back through its owner."""
        if self.over or len(self._open) >= _MAX_OPEN:
            return False
        call.line, call.sent, call.again = next(_numbers), now(), False
        self._open[call.line] = call
        self._write(b'{"n":%d,"caller":"%s",%s\n' % (call.line, self._owner.id, call.text[1:]), call)
        return True

    @abc.abstractmethod
    def _write(self, line: bytes, call: Call) -> None: ...

    def _read(self) -> None:
        if not (data := self._socket.recv(CHUNK)):
            raise Broken("the connection was closed")
        text, _, self._rest = (self._rest + data).rpartition(b"\n")
        numbers, calls, replies = [], [], []
        try:
            for line in json.loads("[" + text.decode().replace("\n", ",") + "]"):
                if (number := line["n"]) in self._dropped:
                    self._dropped.remove(number)
                    continue
                if line["id"] != (call := self._open[number]).id:
                    raise Broken("the reply belongs to another request")
                numbers.append(number)
                calls.append(call)
                replies.append(self._owner.agent.reply(line["status"], line.get("body")))
        except ValueError, KeyError, TypeError, NoReply:
            raise Broken("something else has answered") from None
        self._owner.on_replies(calls, replies)
        for number in numbers:
            self._open.pop(number, None)

    def end(self, silent: bool = False) -> None:
        """Only the reader calls this, so that no call gets a reply that is older than its last request."""
        self.over = True
        self._owner.agent.drop_stream(self._connection)
        if silent:  # A firewall may have forgotten the other connections too.
            self._owner.agent.close_idle()
        calls, self._open = list(self._open.values()), {}
        self._owner.on_end(calls)

    def _give_back(self) -> None:
        self.over = True
        if self._dropped or self._rest:
            self._connection.close()
        else:
            self._owner.agent.keep_stream(self._connection)


class ThreadStream(Stream):
    """A stream on which any thread may send. One thread in the background writes, and another reads."""

    def __init__(self, connection: Connection, owner: Owner, first: Call) -> None:
        super().__init__(connection, owner)
        self._socket.settimeout(_SILENCE_LIMIT)
        self._writer = Mutex()  # keeps the socket open during a write
        self._mutex = Mutex()  # guards over, new lines and the fields below
        self._unwritten: list[bytes] = []
        self._writing = False
        with self._mutex:  # The reader must not find the stream idle.
            in_background(self._read_all)
            self.send(first)

    def send(self, call: Call) -> bool:
        with self._mutex:
            return super().send(call)

    def _write(self, line: bytes, call: Call) -> None:
        self._unwritten.append(line)
        if not self._writing:
            self._writing = True
            in_background(self._write_all)

    def _write_all(self) -> None:
        with self._writer, contextlib.suppress(OSError):  # Nothing more is written, so the reader fails too.
            while lines := self._take_unwritten():
                self._socket.sendall(b"".join(lines))

    def _take_unwritten(self) -> list[bytes]:
        with self._mutex:
            lines, self._unwritten = [] if self.over else self._unwritten, []
            self._writing = bool(lines)
            return lines

    def _read_all(self) -> None:
        try:
            while self._open or not self._stop_if_idle():
                self._read()
        except Exception as error:
            with self._mutex:
                self.over = True
            with self._writer:
                self.end(silent=isinstance(error, TimeoutError))
        else:
            self._give_back()

    def _stop_if_idle(self) -> bool:
        with self._mutex:
            self.over = not self._open
            return self.over


class LoopStream(Stream):
    """A stream that its event loop serves. The kernel gets each line at once, in case the loop then stops."""

    def __init__(
        self, connection: Connection, owner: Owner, loop: asyncio.AbstractEventLoop, first: Call
    ) -> None:
        super().__init__(connection, owner)
        self._descriptor, self._heard = self._socket.fileno(), now()
        self._corked = False  # The kernel waits for more lines.
        loop.add_reader(self._descriptor, self._on_readable)
        self._loop: asyncio.AbstractEventLoop | None = loop  # None once the stream has left it
        self._timer = loop.call_later(_SILENCE_LIMIT, self._watch)
        self.send(first)

    def _write(self, line: bytes, call: Call) -> None:
        # Each packet wakes the agent, so the acquisitions of one turn of the loop share one.
        more = _MORE if call.acquires and len(self._open) > 1 else 0
        try:
            self._socket.sendall(line, more)
        except BaseException as error:
            self.end()
            if not (isinstance(error, OSError) and from_socket(error)):
                raise
        if more and not self._corked and self._loop:
            self._corked = True
            self._loop.call_soon(self._uncork)

    def _uncork(self) -> None:
        self._corked = False
        if not self.over:
            with contextlib.suppress(OSError):  # The reader fails too.
                self._socket.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)

    def drop(self, call: Call) -> None:
        """Stop awaiting a call's reply, because the loop may be about to close."""
        if self._open.pop(call.line, None):
            self._dropped.add(call.line)
            self._give_back_if_idle()

    def is_stranded(self) -> bool:
        """Report whether the loop was closed while lines were open."""
        return (loop := self._loop) is not None and loop.is_closed()

    def _on_readable(self) -> None:
        notice_fork()  # That closes the socket, whose replies are the parent's.
        try:
            self._read()
        except BlockingIOError:
            return
        except BaseException as error:
            self.end()
            if not isinstance(error, OSError | Broken):
                raise
        self._heard = now()
        self._give_back_if_idle()

    def _watch(self) -> None:
        self._on_readable()  # The loop may have been blocked.
        if not self._loop:
            return
        if (left := self._heard + _SILENCE_LIMIT - now()) > 0:
            self._timer = self._loop.call_later(left, self._watch)
        else:
            self.end(silent=True)

    def _give_back_if_idle(self) -> None:
        if not self._open and self._leave_loop():
            self._give_back()

    def end(self, silent: bool = False) -> None:
        if self._leave_loop():
            super().end(silent)

    def _leave_loop(self) -> bool:
        """Report whether the stream was still on its loop."""
        loop, self._loop = self._loop, None
        if loop:
            self._timer.cancel()
            del self._timer  # It refers to the loop, which must not outlive its use.
            loop.remove_reader(self._descriptor)
        return loop is not None
