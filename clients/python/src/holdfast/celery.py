"""Lets several copies of Celery beat run, and send each tick once. It needs Celery 5.3 or later.

::

    app.conf.beat_scheduler = "holdfast.celery:Scheduler"

* An interval counts from 1970 in UTC, and not from a beat's start. With ``relative``, it follows the clock
  of the app's zone.
* A time of a crontab that daylight saving time skips comes that much later. One that it repeats counts
  once, unless the crontab has every hour.
* A beat that was stopped or paused sends an entry's latest tick, unless another beat has sent it.
* While the store or the broker is down, a beat retries a tick until the entry's next one.
* If a beat dies or its send fails after it has taken a tick, nobody knows whether the broker has the task.
  It is not sent again. The other beats log an error, and ``holdfast jobs`` shows it.
"""

import contextlib
import dataclasses
import logging
import signal
import threading
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

from celery import beat  # type: ignore[import-untyped]

from . import _default
from ._beat_entries import Plan, plan_of
from ._client import Client
from ._errors import Error, HeldError, NotDueError, UnavailableError

__all__ = ["Scheduler"]

_log = logging.getLogger("celery.beat")

_RETRY = timedelta(seconds=1)
_WAIT = 1  # The other entries wait meanwhile.
_MAX_HOLD = 30  # A beat whose send hangs must not keep the entry from the others.
_UNCONFIRMED = "the beat that took it has failed or died"


class _Postponed(Exception):
    """The tick was not taken, and can be tried again."""


@dataclasses.dataclass
class _Progress:
    """What a beat has done about the latest tick of an entry."""

    plan: Plan
    tick: datetime
    next: datetime
    wake: datetime
    postponed: bool = False


class _Broker:
    """A new connection for the entries that are due together.

    An old one might be broken, and a send that fails cannot be repeated, because it may have arrived.
    """

    def __init__(self, app: Any) -> None:
        self._app = app
        self._connection: Any = None
        self._failure = ""

    def connect(self) -> Any:
        if not self._connection:
            self._connection = self._app.connection_for_write()
            try:
                self._connection.ensure_connection(max_retries=0)
            except Exception as error:
                self._failure = f"cannot connect to the broker: {error}"
        if self._failure:
            raise _Postponed(self._failure)
        return self._connection

    def close(self) -> None:
        if self._connection:
            with contextlib.suppress(Exception):  # Each send has reported its own result.
                self._connection.release()


class Scheduler(beat.PersistentScheduler):  # type: ignore[misc]
    """Celery's default scheduler, for several machines. Each beat needs a schedule file of its own.

    A subclass can set these attributes:

    locks: a client from holdfast.connect. The default uses HOLDFAST_AGENT or HOLDFAST_STORE.
    prefix: what precedes an entry's name in the store. The default is "beat:APP:", with the app's name.
    """

    locks: Client = _default
    prefix: str = ""

    def setup_schedule(self) -> None:
        if not self.prefix and self.app.main in (None, "", "__main__"):
            raise Error(
                'the app has no name to tell it from others; give it one, as in Celery("shop")', "invalid"
            )
        self.prefix = self.prefix or f"beat:{self.app.main}:"
        self.locks._store()  # It fails if the environment names none.
        self._progress: dict[str, _Progress] = {}
        super().setup_schedule()
        for entry in self.schedule.values():
            plan_of(entry, self.app)

    def tick(self, *args: object, **kwargs: object) -> float:
        """Send the entries that are due, and return the seconds until the next call."""
        with contextlib.closing(_Broker(self.app)) as broker:
            wakes = [self._serve(entry, broker) for entry in list(self.schedule.values())]
        now = self._now()
        return float(max(0, min([self.max_interval, *((wake - now).total_seconds() for wake in wakes)])))

    def _now(self) -> datetime:
        now: datetime = self.app.now()
        return now.astimezone(UTC)

    def _serve(self, entry: Any, broker: _Broker) -> datetime:
        """Send the entry's latest tick if that is due, and return when to look at it again."""
        now = self._now()
        progress = self._follow(entry, now)
        if now < progress.wake:
            return progress.wake
        try:
            if _is_due(entry, progress, now):
                producer = self.Producer(broker.connect(), auto_declare=False)
                with _signals_deferred():
                    self._send_once(entry, progress, producer)
                    self.schedule[entry.name] = entry.next(progress.tick)
        except _Postponed as cause:
            if not progress.postponed:
                _log.error(
                    "beat: Retrying tick %s of %s until the next: %s", progress.tick, entry.name, cause
                )
            progress.postponed, progress.wake = True, min(self._now() + _RETRY, progress.next)
        else:
            progress.wake = progress.next
        return progress.wake

    def _follow(self, entry: Any, now: datetime) -> _Progress:
        plan, progress = plan_of(entry, self.app), self._progress.get(entry.name)
        if not progress or progress.plan != plan or not progress.tick <= now < progress.next:
            progress = self._progress[entry.name] = _Progress(plan, *plan.ticks.around(now), wake=now)
        return progress

    def _send_once(self, entry: Any, progress: _Progress, producer: Any) -> None:
        queue, host = self.app.conf.task_default_queue, producer.connection.virtual_host
        spec = {
            "kind": "once",
            "tick": progress.tick.isoformat(),
            "next": progress.next.isoformat(),
            "schedule": progress.plan.text,
            "local_zone": progress.plan.local_zone,
            "job": f"{entry.task} ({queue} in {host})",  # Apps may share a name, but not all these.
            "attempts": 2,  # The second one sends nothing. It makes the others watch the first.
            "release_at_exit": True,
        }
        lock = self.locks._lock(self.prefix + entry.name, spec, {"wait": _WAIT, "max_hold": _MAX_HOLD})
        lease = None
        try:
            with lock as lease:
                if lease.attempt != 1:
                    raise Error(_UNCONFIRMED)
                _log.info("Scheduler: Sending due task %s (%s)", entry.name, entry.task)
                self.apply_async(entry, producer=producer, advance=False)
        except NotDueError as skip:
            _log.debug("beat: Skipping %s: %s", entry.name, skip)
        except Exception as error:
            if lease is None and _may_pass(error):
                raise _Postponed(error) from error
            _log.error("beat: Tick %s of %s may not have been sent: %s", progress.tick, entry.name, error)


def _is_due(entry: Any, progress: _Progress, now: datetime) -> bool:
    deadline = progress.plan.deadline
    if deadline is not None and (now - progress.tick).total_seconds() > max(deadline, 1):
        return False
    last: datetime = entry.schedule.maybe_make_aware(entry.last_run_at)
    return last < progress.tick or last > now  # After a step of the clock, the store decides.


def _may_pass(error: Exception) -> bool:
    return isinstance(error, HeldError | UnavailableError) and error.code != "refused"


@contextlib.contextmanager
def _signals_deferred() -> Iterator[None]:
    """Delay the first request to stop, which would otherwise lose a tick that is taken but not yet sent."""
    in_main = threading.current_thread() is threading.main_thread()
    handlers = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT) if in_main}
    received: list[int] = []

    def restore() -> None:
        for number, handler in handlers.items():
            signal.signal(number, handler)

    def defer(number: int, frame: object) -> None:
        received.append(number)
        restore()

    for number in handlers:
        signal.signal(number, defer)
    try:
        yield
    finally:
        restore()
        if received:
            signal.raise_signal(received[0])
