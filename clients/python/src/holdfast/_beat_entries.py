"""Reads the name and the schedule of an entry of Celery beat."""

import dataclasses
import hashlib
import re
import time
from datetime import datetime, timedelta
from typing import Any

from celery import schedules  # type: ignore[import-untyped]

from ._errors import Error
from ._ticks import Calendar, Interval, Solar, Ticks, rounded_interval


@dataclasses.dataclass(frozen=True)
class Plan:
    """When an entry is due."""

    ticks: Ticks
    text: str  # for operators; a zone is its first word
    local_zone: bool = False
    deadline: float | None = None  # how many seconds late a tick may be sent


def name_of(entry: Any) -> str:
    """Return the name for the store. Celery's default name has the arguments, which may be secrets."""
    name: str = entry.name
    names_call = name.startswith(f"{entry.task}(")
    names_canvas = entry.task.startswith("celery.") and re.search(r"\w\(", name)  # such as a chord or a map
    if not (entry.args or entry.kwargs) or not (names_call or names_canvas):
        return name
    call = re.sub(r" at 0x[0-9a-fA-F]+>", ">", name)  # An object has another address in each beat.
    return f"{entry.task}:{hashlib.sha256(call.encode()).hexdigest()[:16]}"


def plan_of(entry: Any, app: Any) -> Plan:
    """Refuse a schedule whose ticks could differ between machines."""
    schedule, kind = entry.schedule, type(entry.schedule)
    if kind not in (schedules.schedule, schedules.crontab, schedules.solar) or schedule.nowfun:
        raise Error(
            f"the entry {name_of(entry)!r} has a custom schedule or a nowfun, so its ticks are unknown; "
            "use an interval, crontab or solar, and check further conditions in the task",
            "invalid",
        )
    if kind is schedules.solar:
        return _solar_plan(schedule, app)

    local = not app.conf.timezone and not app.conf.enable_utc
    zone = None if local else app.timezone
    zone_name = str(zone or time.tzname[0]).replace(" ", "_")
    if kind is schedules.crontab:
        fields = (schedule.minute, schedule.hour, schedule.day_of_month, schedule.month_of_year)
        minutes, hours, days, months = map(frozenset, fields)
        ticks = Calendar(zone, minutes, hours, days, months, frozenset(schedule.day_of_week))
        return Plan(ticks, f"{zone_name} {_describe(ticks)}", local, app.conf.beat_cron_starting_deadline)

    every = schedule.run_every
    if not every or every < timedelta(0):
        raise Error(f"the entry {name_of(entry)!r} has no ticks; give it an interval above 0", "invalid")
    text = f"every {every.total_seconds():.15g}s"
    if schedule.relative:
        return Plan(rounded_interval(every, zone), f"{zone_name} {text}", local)
    return Plan(Interval(every), text)


def _solar_plan(schedule: Any, app: Any) -> Plan:
    def until_next(start: datetime) -> timedelta:
        at_start = schedules.solar(schedule.event, schedule.lat, schedule.lon, nowfun=lambda: start, app=app)
        remaining: timedelta = at_start.remaining_estimate(start)
        return remaining

    text = f"{schedule.event} at {schedule.lat}, {schedule.lon}"
    return Plan(Solar(text, until_next), text)


def _describe(ticks: Calendar) -> str:
    fields = (ticks.minutes, 60), (ticks.hours, 24), (ticks.days, 31), (ticks.months, 12), (ticks.weekdays, 7)
    return " ".join(
        "*" if len(values) == all else ",".join(map(str, sorted(values))) for values, all in fields
    )
