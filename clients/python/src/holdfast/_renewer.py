"""The renewal of all holds at one agent."""

import _queue
import contextlib
import functools
import math
import sys

from ._agent import RETRY_DELAY, Agent, Reply
from ._clock import now
from ._hold import PERIOD, Hold
from ._http import Connection
from ._report import later, warn_once
from ._statement import end_interrupted
from ._threads import Alarm, Latch, Mutex, locking, start_thread

_MAX_SENDERS = 4
_MAX_REQUESTS = 5000
_MAX_TIMEOUT = 60.0
# Up to this many holds, the clock stops with the last one, because the program may still be loading and about
# to fork. Later it stops after an idle period, so that a free lock need not wake it twice.
_FEW = 100
_OWN_LEASE = (
    "a call is waiting for %r behind a lease that its own thread or task has acquired and not released"
)


class Renewer:
    """One thread watches the clock. Others send the requests, on connections that no wait can occupy."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._alarm = Alarm()
        self._rounds: _queue.SimpleQueue[tuple[list[Hold], float] | None] = _queue.SimpleQueue()
        self._connected = Latch()
        self._mutex = Mutex()  # guards the fields below
        self._holds: dict[str, Hold] = {}
        self._wake_at = math.inf
        self._watching = self._retired = False
        self._added = self._seen = 0  # how many holds were added, in all and until the last step
        self._senders = self._busy = 0

    def prepare(self) -> None:
        """Start the threads and connect, so that they are idle if the program forks after its first lock."""
        if not sys.is_finalizing():
            with locking(self._mutex):
                self._start()
            self._connected.wait(2 * PERIOD)

    def _start(self) -> None:
        if not self._watching:
            start_thread(self._watch, "holdfast clock")
            self._watching = True

    def add(self, hold: Hold) -> None:
        with locking(self._mutex):
            self._holds[hold.id] = hold
            self._added += 1
            if not self._watching and sys.is_finalizing():
                warn_once("Python is exiting and starts no thread, so new leases are not renewed")
                return
            self._start()
            if min(hold.renew_at, hold.ends_at()) < self._wake_at:
                self._alarm.ring()

    def remove(self, hold: Hold) -> None:
        with locking(self._mutex):
            self._holds.pop(hold.id, None)
            if not self._holds and self._added <= _FEW:
                self._seen = self._added
                self._alarm.ring()

    def holds(self) -> list[Hold]:
        with locking(self._mutex):
            return list(self._holds.values())

    def retire(self) -> None:
        """End the threads when the last hold has ended."""
        self._retired = True
        self._alarm.ring()

    def close(self) -> None:
        """End the holds and the threads."""
        for hold in self.holds():
            hold.end("its agent has ended", "lost")
        self.retire()

    def _watch(self) -> None:
        try:
            if not self._senders:
                self._add_sender()
            while True:
                # While holds come and go, the next step comes soon enough that they need not ring the alarm.
                seen, soon = self._seen, now() + PERIOD / 2
                self._wake_at = soon
                due = self._step()
                with locking(self._mutex):
                    self._wake_at = due if self._added == seen else min(due, soon)
                if self._retired and not self._holds:
                    return
                self._alarm.wait(None if self._wake_at == math.inf else max(self._wake_at - now(), 0))
        finally:
            with locking(self._mutex):
                holds, self._holds, self._watching = self._holds, {}, False
                while self._retired and self._senders:
                    self._senders -= 1
                    self._rounds.put(None)
            for hold in holds.values():
                hold.end("the thread that renews it has stopped", "lost")

    def _step(self) -> float:
        """End the holds that have expired, renew those that are due, and return the time of the next step."""
        with locking(self._mutex):
            idle = not self._holds and self._seen == self._added
            self._seen = self._added
        if idle:
            return math.inf
        end_interrupted()
        holds = self._drop_ended()
        time = now()
        for hold in holds:
            if hold.warn_at <= time:
                hold.warn_at = math.inf
                later(functools.partial(warn_once, _OWN_LEASE % hold.name))
            if (reminder := hold.reminder) and reminder[0] <= time:
                hold.reminder = None
                later(reminder[1])
        if self._busy < _MAX_SENDERS and any(hold.renew_at <= time for hold in holds):
            self._renew([hold for hold in holds if hold.renew_at <= time + PERIOD * 0.75], time)
        times = [hold.ends_at() for hold in holds]
        if self._busy < _MAX_SENDERS:  # Otherwise the first sender that is done rings the alarm.
            times += [hold.renew_at for hold in holds]
        return min([time + PERIOD, *times])  # A timer does not count a suspend.

    def _drop_ended(self) -> list[Hold]:
        """Return the other holds. If the news of a stall is lost, the agent acts on the silence instead."""
        holds, stalled = [], []
        for hold in self.holds():
            if not hold.loss():
                holds.append(hold)
                continue
            self.remove(hold)
            if hold.stalled():
                stalled.append(hold)
        if stalled and self._busy < _MAX_SENDERS:
            self._renew(stalled, now())
        return holds

    def _renew(self, holds: list[Hold], time: float) -> None:
        holds.sort(key=lambda hold: hold.deadline)
        for hold in holds:  # Without a reply by then, another request goes out beside this one.
            hold.renew_at = time + max(min((hold.deadline - time) / 3, 2 * PERIOD), RETRY_DELAY)
        # A late reply counts, but only one request waits that long, in case the others' replies are lost.
        timeout = (holds[0].deadline - time) / 3 if self._busy else holds[-1].deadline - time
        with locking(self._mutex):
            self._busy += 1
        self._rounds.put((holds, min(max(timeout, RETRY_DELAY), _MAX_TIMEOUT)))
        if self._busy > self._senders:
            with contextlib.suppress(RuntimeError):  # No thread is left, so the round waits for a sender.
                self._add_sender()

    def _add_sender(self) -> None:
        start_thread(self._serve, "holdfast renewal")
        self._senders += 1

    def _serve(self) -> None:
        connection = self._agent.connection()
        with contextlib.suppress(Exception):  # The program may have no descriptor left later.
            connection.exchange(b"", PERIOD)
        self._connected.open()
        while task := self._rounds.get():
            holds, timeout = task
            try:
                while holds:
                    self._send(holds[:_MAX_REQUESTS], timeout, connection)
                    holds = holds[_MAX_REQUESTS:]
            except Exception:  # Whatever has failed, the holds end at their deadlines.
                for hold in holds:
                    _retry_soon(hold)
            with locking(self._mutex):
                self._busy -= 1
            self._alarm.ring()
        connection.close()

    def _send(self, holds: list[Hold], timeout: float, connection: Connection) -> None:
        sent = now()
        ids = [hold.id for hold in holds]
        requests = [_request(hold) for hold in holds]
        replies = self._agent.batch(b"", ids, requests, timeout, connection)
        for hold, reply in zip(holds, replies, strict=True):
            _apply(hold, reply, sent)


def _request(hold: Hold) -> bytes:
    op = b"stall" if hold.stalled() else b"renew"
    return b'{"op": "%s", "id": "%s"}' % (op, hold.id.encode())


def _apply(hold: Hold, reply: Reply, sent: float) -> None:
    if reply.status == 410:
        if not hold.loss():
            hold.end(reply.body["error"], reply.body["code"])
    elif reply.status == 200 and reply.body.get("token") == str(hold.token):
        hold.extend(reply.body, sent)
    else:
        _retry_soon(hold)


def _retry_soon(hold: Hold) -> None:
    hold.renew_at = now() + min(max((hold.deadline - now()) / 20, RETRY_DELAY), PERIOD / 4)
