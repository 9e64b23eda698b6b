"""Acquisitions and releases on a stream or in batches, and the poll that tells which of them to repeat."""

import asyncio
import atexit
import collections
import contextlib
import functools
import os
import sys
from collections.abc import Callable, Iterable
from typing import Any

from ._agent import PATIENCE, RETRY_DELAY, Agent, NoReply, Reply, encode, program
from ._call import Blocked, Call
from ._clock import now
from ._errors import Error, UnavailableError
from ._fork import at_fork, notice_fork
from ._green import Job
from ._report import later, warn_once
from ._stream import LoopStream, Owner, Stream, begin, fits
from ._threads import Mutex, in_background, locking, sleep

_BATCH_TIMEOUT = 15.0
_POLL_TIMEOUT = 8.0  # The agent answers after 2 s.
_MAX_LINGERING = 4  # on connections of their own
# An event loop that blocks after it has asked keeps these grants from others until they expire.
_MAX_ASKING = dict.fromkeys(("mutex", "read", "write", "permit"), 64)
_MAX_ASKING_OTHERS = 4
_MAX_REQUESTS, _MAX_BYTES = 1000, 1 << 20

_ROUTES = {
    "acquire": ("PUT", ""),
    "adopt": ("PUT", "/adopt"),
    "detach": ("POST", "/detach"),
    "release": ("DELETE", ""),
}

_unsent: dict[Call, Caller] = {}  # the releases that no agent is known to have received
at_fork(_unsent.clear)


@atexit.register
def flush() -> None:
    """Let the releases of interrupted callers leave before their threads or their agent are ended."""
    notice_fork()
    for call, caller in _unsent.copy().items():
        if call.line:  # Its loop may never read the reply.
            caller.resend(call)
    give_up = now() + 2
    while _unsent and now() < give_up:
        sleep(0.005)


def _warn_while_waiting(reply: Reply) -> None:
    """Show the warnings of a call that goes on waiting, such as the report of a deadlock."""
    for text in reply.body.get("warnings") or ():
        later(functools.partial(warn_once, text))


class Caller:
    """The calls of a process's threads, or of one event loop or hub. They share a stream, a batch and a poll.

    post runs a function where the calls' owners run, and returns False if they never will again. Each poll
    follows from such a function, so a blocked event loop stops polling and collecting.
    """

    def __init__(self, agent: Agent, lingering: set[Call], post: Callable[[Job], bool]) -> None:
        """lingering has the calls of all callers that wait for their results on connections of their own."""
        self._agent, self._lingering, self._post = agent, lingering, post
        self._id, self._cursor = os.urandom(16).hex(), ""
        self._head = encode({"caller": self._id, **program()})[1:-1] + b", "
        self._mutex = Mutex()  # guards the fields below and those of the calls
        self._calls: dict[str, Call] = {}
        self._queue: collections.deque[Call] = collections.deque()
        self._accepted: set[Call] = set()  # the calls that have got 202
        self._accepted_releases: set[Call] = set()
        self._sending = self._polling = False
        self._next_check = 0.0  # of obstacles
        self._stream: Stream | None = None
        self._owner = Owner(
            agent,
            self._id.encode(),
            on_replies=lambda calls, replies: self._guard(calls, lambda: self._receive(calls, replies)),
            on_end=lambda calls: self._guard(calls, lambda: self._enqueue(calls)),
        )
        self._asking: set[Call] = set()  # see _begin_asking; until they wait or their code goes on

    def run(self, call: Call) -> None:
        """Wait for the call's result. Without contention, no other thread takes part."""
        try:
            if job := self._prepare(call, None):
                job()
            self.wait(call)
        except BaseException:
            self._give_up(call)
            raise

    def wait(self, call: Call) -> None:
        """Block until a call that has begun has its result."""
        while not call.done.wait_a_while():
            notice_fork()  # A signal handler may have forked.
            if self._agent.gone():
                self._finish(call, NoReply("this program's agent has ended", "no_agent"))

    def start(self, call: Call, loop: asyncio.AbstractEventLoop | None) -> None:
        """Begin the call on its loop or in another thread, and do not wait."""
        try:
            if job := self._prepare(call, loop):
                in_background(functools.partial(self._guard, [call], job))
        except BaseException:
            self._give_up(call)
            raise

    def _give_up(self, call: Call) -> None:
        """Clean up after an interrupt, which a release outlasts."""
        self._lingering.discard(call)
        if call.releases and not sys.is_finalizing():
            self._enqueue([call])

    def leave(self, call: Call) -> None:
        """Note that the call's code has stopped waiting for it."""
        self._asking.discard(call)
        if self._stream and isinstance(self._stream, LoopStream):
            self._stream.drop(call)

    def resend(self, call: Call) -> None:
        """Let a thread finish a release."""
        with contextlib.suppress(RuntimeError):  # No thread is left.
            self._enqueue([call])

    def notice_closed_loop(self) -> None:
        """If the loop was closed with its tasks unfinished, leave their releases to a thread."""
        if isinstance(self._stream, LoopStream) and self._stream.is_stranded():
            for call in self._asking.copy():
                self.forget(call)
            self._stream.end()

    def _prepare(self, call: Call, loop: asyncio.AbstractEventLoop | None) -> Job | None:
        """Return the job that sends the call on a connection of its own, or else stream or queue it."""
        with locking(self._mutex):
            if call.result is not None:
                return None
            self._calls[call.id] = call
        if call.releases:
            _unsent[call] = self
        if sys.is_finalizing():
            return lambda: self._send_alone(call)
        within_limit = not call.acquires or self._begin_asking(call)
        if within_limit and call.patient and fits(call) and self._send_line(call, loop):
            return None
        if not within_limit or len(self._lingering) >= _MAX_LINGERING:
            self._enqueue([call])
            return None
        self._lingering.add(call)

        def linger() -> None:
            try:
                self._send([call], b'"linger": true, ')
            finally:
                self._lingering.discard(call)

        return linger

    def _begin_asking(self, call: Call) -> bool:
        """Report whether an acquisition may ask in a way that brings a free lock's grant at once."""
        limit = _MAX_ASKING.get(call.request["body"].get("kind"), _MAX_ASKING_OTHERS)
        if len(self._asking) >= limit:
            return False
        self._asking.add(call)
        return True

    def _send_line(self, call: Call, loop: asyncio.AbstractEventLoop | None) -> bool:
        """Report whether a stream has taken the call."""
        if self._stream and not self._stream.over:
            return self._stream.send(call)
        if not loop and len(self._lingering) < _MAX_LINGERING:
            return False  # A few threads are faster without another that reads for them.
        if connection := self._agent.take_stream():
            self._stream = begin(connection, self._owner, loop, call)
        return connection is not None

    def forget(self, call: Call) -> None:
        """Stop repeating a call."""
        self._finish(call, Error("the wait was canceled", "abandoned"))

    def _finish(self, call: Call, result: Reply | Exception) -> None:
        with locking(self._mutex):
            if self._calls.get(call.id) is call:
                del self._calls[call.id]
            self._accepted.discard(call)
            self._accepted_releases.discard(call)
            _unsent.pop(call, None)
            call.obstacle = None  # It refers to the lease, whose __del__ must run if the program drops it.
            if call.result is None:  # This comes last, because nothing cleans up after a call with a result.
                call.result = result
        call.done.open()

    def _guard(self, calls: Iterable[Call], job: Job) -> None:
        """Pass an unexpected error of a background thread to the calls, which would wait forever."""
        try:
            job()
        except Exception as error:
            for call in list(calls):
                self._finish(call, error)

    def _enqueue(self, calls: list[Call]) -> None:
        try:
            with locking(self._mutex):
                self._queue.extend(calls)
                if self._sending or not self._queue:
                    return
                self._sending = True
            in_background(self._drain)
        except BaseException:
            self._sending = False
            raise

    def _drain(self) -> None:
        while True:
            calls: list[Call] = []
            size = 0
            with locking(self._mutex):
                while self._queue and len(calls) < _MAX_REQUESTS:
                    size += len(self._queue[0].text)
                    if calls and size > _MAX_BYTES:
                        break
                    if (call := self._queue.popleft()).result is None:
                        calls.append(call)
                if not calls:
                    self._sending = False
                    return
            self._guard(calls, functools.partial(self._send, calls, b""))

    def _send(self, calls: list[Call], linger: bytes) -> None:
        sent, timeout, ids, texts = now(), 0.0, [], []
        for call in calls:
            call.sent, call.again = sent, False
            timeout = max(timeout, call.timeout)
            ids.append(call.id)
            texts.append(call.text)
        try:
            replies = self._agent.batch(self._head + linger, ids, texts, min(timeout, _BATCH_TIMEOUT))
        except NoReply as error:
            self._retry(calls, error)
        else:
            self._receive(calls, replies)

    def _receive(self, calls: list[Call], replies: list[Reply]) -> None:
        again = []
        for call, reply in zip(calls, replies, strict=True):
            if reply.status == 202:
                _warn_while_waiting(reply)
            if reply.status != 202 or not call.patient:
                self._finish(call, reply)
            elif call.overdue() and call in self._accepted:  # The first 202 may only have been late.
                self._finish(
                    call, UnavailableError("the agent is still waiting for the store", "unavailable")
                )
            elif not self._park(call):
                again.append(call)
        if again:
            self._enqueue(again)
        if self._accepted:
            self._start_poll()

    def _retry(self, calls: list[Call], error: NoReply) -> None:
        gone = self._agent.gone()
        for call in calls:
            call.give_up = call.give_up or now() + PATIENCE
            if gone or not call.patient or now() >= call.give_up:
                self._finish(call, error)
        if calls := [call for call in calls if call.result is None]:
            sleep(RETRY_DELAY)
            self._enqueue(calls)

    def _park(self, call: Call) -> bool:
        """Leave a call that has got 202 to the poll, unless that has named it already."""
        with locking(self._mutex):
            _unsent.pop(call, None)
            self._asking.discard(call)
            call.give_up, call.parked = None, not call.again
            if call.result is None:
                self._accepted.add(call)
                if call.releases:
                    self._accepted_releases.add(call)
            return call.parked

    def _start_poll(self) -> None:
        try:
            with locking(self._mutex):
                if self._polling or not any(call.parked for call in self._accepted):
                    return
                self._polling = True
            in_background(self._poll)
        except BaseException:
            self._polling = False
            raise

    def _poll(self) -> None:
        news: dict[str, Any] = {}
        with contextlib.suppress(Exception):
            body = encode({"caller": self._id, "cursor": self._cursor})
            news = self._agent.send("POST", "/v1/poll", body, _POLL_TIMEOUT).body
        if "cursor" not in news:  # The repeated calls will find out what is wrong.
            news = {"cursor": "", "all": True}
            sleep(RETRY_DELAY)
        if not self._post(lambda: self._guard(self._accepted, lambda: self._repeat(news))):
            for call in list(self._accepted):
                self.forget(call)

    def _repeat(self, news: dict[str, Any]) -> None:
        with locking(self._mutex):
            self._cursor, self._polling = news["cursor"], False
            if news.get("all"):
                named = list(self._calls.values())
            else:
                named = [self._calls[each] for each in news.get("ready") or () if each in self._calls]
                named += [call for call in self._accepted_releases if call.overdue()]
            calls = []
            for call in named:
                if call.parked:
                    calls.append(call)
                call.parked, call.again = False, True
        self._enqueue(calls)
        self._end_blocked()
        self._start_poll()

    def _end_blocked(self) -> None:
        """End the waits that have an obstacle. Under contention, polls are too frequent to check at each."""
        if now() >= self._next_check:
            self._next_check = now() + 1
            for call in self._accepted.copy():
                obstacle = call.obstacle if call.parked else None
                if obstacle and (reason := obstacle()):
                    self._finish(call, Blocked(reason))

    def _send_alone(self, call: Call) -> None:
        """Serve a call at exit, when no thread can poll. The routes for single leases need no poll."""
        method, suffix = _ROUTES[call.request["op"]]
        path = f"/v1/leases/{call.id}{suffix}"
        body = encode(call.request["body"]) if "body" in call.request else b""
        send = self._agent.persist if call.patient else self._agent.send
        try:
            while call.result is None:
                call.sent = now()
                reply = send(method, path, body, call.timeout, ids=[call.id])
                if reply.status == 202:
                    _warn_while_waiting(reply)
                # An agent that is still trying says so only after it has waited for the store.
                recording = call.records and reply.status == 503 and now() > call.sent + 1
                if reply.status != 202 and not recording:
                    self._finish(call, reply)
        except NoReply as error:
            self._finish(call, error)
