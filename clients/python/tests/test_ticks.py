"""The ticks of Celery's schedules."""

import random
import unittest
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import holdfast
from holdfast._ticks import Calendar, Interval, Solar, Ticks, rounded_interval

BERLIN = ZoneInfo("Europe/Berlin")
HOUR = timedelta(hours=1)


def utc(text: str) -> datetime:
    return datetime.fromisoformat(text).replace(tzinfo=UTC)


def following(ticks: Ticks, start: str, n: int) -> list[str]:
    tick = utc(start)
    return [f"{(tick := ticks.around(tick)[1]):%d %H:%M}" for _ in range(n)]


def calendar(zone: ZoneInfo, **fields: range | list[int]) -> Calendar:
    return Calendar(zone, **{field: frozenset(values) for field, values in fields.items()})


class TicksOfSchedules(unittest.TestCase):
    def test_every_time_between_two_ticks_belongs_to_the_first(self) -> None:
        rng = random.Random(1)
        changes = {
            "Europe/Berlin": ("2025-03-30T01:00", "2025-10-26T01:00"),
            "Australia/Lord_Howe": ("2025-04-05T15:00", "2025-10-04T15:30"),
            "America/Nuuk": ("2025-03-30T01:00", "2025-10-26T01:00"),  # at midnight
        }
        for _ in range(100):
            zone = ZoneInfo(rng.choice(list(changes)))
            hours = rng.choice([range(24), rng.sample([0, 1, 2, 3, 23], 2)])
            every = timedelta(seconds=10 ** rng.uniform(-1, 6))
            times = calendar(zone, hours=hours, minutes=rng.sample(range(60), 2))
            now = utc(rng.choice(changes[zone.key])) + rng.uniform(-2, 2) * HOUR
            for ticks in times, Interval(every), rounded_interval(every, zone):
                tick, after = ticks.around(now)
                self.assertTrue(tick <= now < after, (ticks, now))
                for time in tick, tick + (after - tick) / 2, after - timedelta.resolution:
                    self.assertEqual(ticks.around(time), (tick, after), (ticks, time))
                self.assertEqual(ticks.around(after)[0], after, (ticks, now))

    def test_skipped_time_comes_later_and_repeated_time_counts_once(self) -> None:
        nightly = calendar(BERLIN, hours=[2], minutes=[30])
        self.assertEqual(following(nightly, "2025-03-29", 3), ["29 01:30", "30 01:30", "31 00:30"])
        self.assertEqual(following(nightly, "2025-10-25", 3), ["25 00:30", "26 00:30", "27 01:30"])

    def test_hourly_schedule_has_both_repeated_hours(self) -> None:
        hourly = calendar(BERLIN, hours=range(24), minutes=[30])
        self.assertEqual(following(hourly, "2025-10-26", 3), ["26 00:30", "26 01:30", "26 02:30"])

    def test_day_must_match_the_date_and_the_weekday(self) -> None:
        _, tick = calendar(ZoneInfo("UTC"), days=[13], weekdays=[0]).around(utc("2025-01-01"))
        self.assertEqual(tick, utc("2025-04-13"))

    def test_relative_interval_follows_the_local_clock(self) -> None:
        self.assertEqual(
            following(rounded_interval(24 * HOUR, BERLIN), "2025-10-25", 2), ["25 22:00", "26 23:00"]
        )
        india = rounded_interval(1.5 * HOUR, ZoneInfo("Asia/Kolkata"))
        self.assertEqual(following(india, "2025-10-25", 2), ["25 00:30", "25 01:30"])

    def test_solar_tick_does_not_depend_on_when_a_beat_looks(self) -> None:
        events = Interval(24 * HOUR - timedelta(minutes=2), utc("2025-06-01T00:01"))
        sun = Solar("", lambda start: events.around(start)[1] - start + timedelta(seconds=start.minute))
        self.assertEqual(following(sun, "2025-05-31T12:00", 3), ["01 00:01", "01 23:59", "02 23:57"])
        self.assertEqual(sun.around(utc("2025-06-02T05:05")), sun.around(utc("2025-06-02T17:41")))

    def test_event_that_never_comes_is_refused(self) -> None:
        with self.assertRaisesRegex(holdfast.Error, "never due"):
            Solar("", lambda start: 48 * HOUR).around(utc("2025-06-01"))
