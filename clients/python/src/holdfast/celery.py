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
* An entry with arguments and no name is stored under its task and a hash, as ``beat:shop:shop.sync:HASH``.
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
from ._beat_entries import Plan, name_of, plan_of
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


class Scheduler(beat.PersistentScheduler):  # type: ignore[misc]
    """Celery's default scheduler, for several machines. Each beat needs a schedule file of its own.

    A subclass can set these attributes:

    locks: a client from holdfast.connect. The default uses HOLDFAST_AGENT or HOLDFAST_STORE.
    prefix: what precedes an entry's name in the store. The default is "beat:APP:", with the app's name.

    An override of is_due, here or in the Entry, can hold a tick back until the next one, but cannot add one.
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
        names = [name_of(entry) for entry in self.schedule.values()]
        for entry in self.schedule.values():
            plan_of(entry, self.app)
            if names.count(name_of(entry)) > 1:
                raise Error(f"two entries of {entry.task} look the same; give each a name=", "invalid")

    def tick(self, *args: object, **kwargs: object) -> float:
        """Send the entries that are due, and return the seconds until the next call."""
        self._broker_failure = ""
        wakes = [self._serve(entry) for entry in list(self.schedule.values())]
        # An idle connection might break, and a send that fails cannot be repeated: it may have arrived.
        with contextlib.suppress(Exception):  # Each send has reported its own result.
            self.connection.release()
        now = self._now()
        return float(max(0, min([self.max_interval, *((wake - now).total_seconds() for wake in wakes)])))

    def _now(self) -> datetime:
        now: datetime = self.app.now()
        return now.astimezone(UTC)

    def _connect(self) -> None:
        """Try each broker once for the entries that are due together, beginning with the last that worked."""
        if not self._broker_failure:
            try:
                self.connection.ensure_connection(max_retries=max(len(self.connection.alt) - 1, 0))
            except Exception as error:
                self._broker_failure = f"cannot connect to the broker: {error}"
        if self._broker_failure:
            raise _Postponed(self._broker_failure)
        self.__dict__.pop("producer", None)  # Celery caches it, with a channel that may be closed by now.

    def _serve(self, entry: Any) -> datetime:
        """Send the entry's latest tick if that is due, and return when to look at it again."""
        now = self._now()
        progress = self._follow(entry, now)
        if now < progress.wake:
            return progress.wake
        try:
            if _is_due(entry, progress, now):
                if delay := self._held_back_for(entry):
                    return min(now + delay, progress.next)
                self._connect()
                with _signals_deferred():
                    self._send_once(entry, progress)
                    self.reserve(entry).last_run_at = progress.tick
        except _Postponed as cause:
            if not progress.postponed:
                _log.error(
                    "beat: Retrying tick %s of %s until the next: %s", progress.tick, name_of(entry), cause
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

    def _held_back_for(self, entry: Any) -> timedelta | None:
        """Ask an override of is_due. Celery's own would count an interval from this beat's start."""
        if type(self).is_due is beat.Scheduler.is_due and type(entry).is_due is beat.ScheduleEntry.is_due:
            return None
        try:
            due, seconds = self.is_due(entry)
        except Exception as error:
            raise _Postponed(f"is_due has failed: {error!r}") from error
        return None if due else max(timedelta(seconds=seconds or 0), _RETRY)

    def _send_once(self, entry: Any, progress: _Progress) -> None:
        name, queue = name_of(entry), self.app.conf.task_default_queue
        host = self.app.connection_for_write().virtual_host  # the first broker's, also after a failover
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
        lock = self.locks._lock(self.prefix + name, spec, {"wait": _WAIT, "max_hold": _MAX_HOLD})
        lease = None
        try:
            with lock as lease:
                if lease.attempt != 1:
                    raise Error(_UNCONFIRMED)
                self._send(entry)
        except NotDueError as skip:
            _log.debug("beat: Skipping %s: %s", name, skip)
        except Exception as error:
            if lease is None and _may_pass(error):
                raise _Postponed(error) from error
            _log.error("beat: Tick %s of %s may not have been sent: %s", progress.tick, name, error)

    def _send(self, entry: Any) -> None:
        """Send through apply_entry, which monitors wrap. Raise the error of apply_async that it only logs."""
        apply_async: Any = self.apply_async  # type: ignore[has-type]
        failures: list[Exception] = []

        def watched(*args: object, **kwargs: object) -> object:
            try:
                return apply_async(*args, **kwargs)
            except Exception as error:
                failures.append(error)
                raise

        self.apply_async = watched  # An override would miss the errors of a subclass's override.
        try:
            self.apply_entry(entry, producer=self.producer)
        finally:
            self.apply_async = apply_async
        if failures:
            raise failures[0]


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
