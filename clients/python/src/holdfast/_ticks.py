"""The ticks of Celery's schedules. They depend only on the schedule, so all machines find the same."""

import dataclasses
import functools
import math
from collections.abc import Callable, Iterator
from datetime import UTC, date, datetime, time, timedelta, tzinfo

from ._errors import Error

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
DAY = timedelta(days=1)

type Ticks = Interval | Calendar | Solar
"""A set of instants, in UTC. Its method around returns the last that is not after now, and the next one."""


@dataclasses.dataclass(frozen=True)
class Interval:
    """The multiples of a duration."""

    every: timedelta
    origin: datetime = EPOCH

    def around(self, now: datetime) -> tuple[datetime, datetime]:
        latest = self.origin + (now - self.origin) // self.every * self.every
        return latest, latest + self.every


class _ByDay:
    horizon = 41 * 366  # The 29th of February is on the same weekday within 40 years.

    def on(self, day: date) -> list[datetime]:
        """Return the ticks of a day of UTC, in order."""
        raise NotImplementedError

    def around(self, now: datetime) -> tuple[datetime, datetime]:
        today = now.astimezone(UTC).date()
        latest = next(tick for day in self._days(today, -DAY) for tick in self.on(day)[::-1] if tick <= now)
        return latest, next(tick for day in self._days(today, DAY) for tick in self.on(day) if tick > now)

    def _days(self, first: date, step: timedelta) -> Iterator[date]:
        yield from (first + n * step for n in range(self.horizon))
        raise Error(f"{self} is never due; correct that schedule", "invalid")


@dataclasses.dataclass(frozen=True)
class Calendar(_ByDay):
    """Times on the clock of a zone, or of the machine. A day must match all fields, and Sunday is 0.

    A time that daylight saving time skips comes that much later. One that it repeats counts once, unless
    the schedule has every hour.
    """

    zone: tzinfo | None
    minutes: frozenset[int] = frozenset([0])
    hours: frozenset[int] = frozenset([0])
    days: frozenset[int] = frozenset(range(1, 32))
    months: frozenset[int] = frozenset(range(1, 13))
    weekdays: frozenset[int] = frozenset(range(7))
    every_days: int = 1

    def on(self, day: date) -> list[datetime]:
        dates = filter(self._matches, (day - DAY, day, day + DAY))
        ticks = {tick for local in dates for tick in _instants(local, self.hours, self.minutes, self.zone)}
        return sorted(tick for tick in ticks if tick.date() == day)

    def _matches(self, day: date) -> bool:
        if (day - EPOCH.date()).days % self.every_days:
            return False
        return day.day in self.days and day.month in self.months and day.isoweekday() % 7 in self.weekdays


@functools.lru_cache(64)
def _instants(
    day: date, hours: frozenset[int], minutes: frozenset[int], zone: tzinfo | None
) -> list[datetime]:
    found = []
    for wall in (datetime.combine(day, time(hour, minute), zone) for hour in hours for minute in minutes):
        first, second = wall.timestamp(), wall.replace(fold=1).timestamp()
        found.append(first)
        if second > first and len(hours) == 24:
            found.append(second)
    return [datetime.fromtimestamp(seconds, UTC) for seconds in found]


@dataclasses.dataclass(frozen=True)
class Solar(_ByDay):
    """The times of an event of the sun, rounded up to a second."""

    event: str
    until_next: Callable[[datetime], timedelta] = dataclasses.field(compare=False, repr=False)
    horizon = 400

    def on(self, day: date) -> list[datetime]:
        # A search's result varies a little with its start, so each machine starts at midnight.
        start, ticks = datetime.combine(day, time(), UTC), []
        while (event := start + self.until_next(start)).date() == day:
            ticks.append(datetime.fromtimestamp(math.ceil(event.timestamp()), UTC))
            start = max(start, event) + timedelta(hours=1)
        return ticks


def rounded_interval(every: timedelta, zone: tzinfo | None) -> Ticks:
    """Return an interval of whole days, hours or minutes on the zone's clock, as with Celery's relative."""
    if every >= DAY:
        return Calendar(zone, every_days=every.days)
    for unit in timedelta(hours=1), timedelta(minutes=1), timedelta(seconds=1):
        if every >= unit:
            midnight = datetime(2020, 1, 1, tzinfo=zone).astimezone(UTC)
            return Interval(every // unit * unit, midnight)
    return Interval(every)
