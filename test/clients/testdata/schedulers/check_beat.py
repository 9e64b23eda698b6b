"""The scheduler with the real Celery, on a store in memory and a clock that the tests set."""

import itertools
import os
import random
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest import mock

from celery import Celery, chord
from celery.beat import BeatLazyFunc, ScheduleEntry
from celery.schedules import crontab, schedule, solar

import holdfast
import holdfast.testing
from holdfast._beat_entries import plan_of
from holdfast.celery import Scheduler

HOUR = timedelta(hours=1)


class Custom(crontab):
    pass


def not_at_one(now: datetime) -> tuple[bool, float]:
    return now.hour != 13 or now.minute >= 30, 600


class ChoosyEntry(ScheduleEntry):
    def is_due(self) -> tuple[bool, float]:
        return not_at_one(self.default_now())


class Beats(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(holdfast.testing.store())
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.files = map(str, itertools.count())
        self.now = datetime(2025, 10, 25, 12, 0, 1, tzinfo=UTC)
        self.sent: list[str] = []

    def start(self, when: object, main: str | None = "shop", file: str = "", **conf: object) -> Any:
        app = Celery(main, broker="memory://")
        app.conf.update(conf, beat_schedule={"job": {"task": "job", "schedule": when}})
        return self.start_app(app, file=file)

    def start_with(self, add: Callable[[Any], object], kind: type[Scheduler] = Scheduler) -> Any:
        app = Celery("shop", broker="memory://")
        add(app)
        return self.start_app(app, kind)

    def start_app(self, app: Any, kind: type[Scheduler] = Scheduler, file: str = "") -> Any:
        app.now = lambda: self.now.astimezone(app.timezone)
        beat = kind(app, schedule_filename=f"{self.folder}/{file or next(self.files)}")
        beat.apply_async = lambda entry, **_: self.sent.append(f"{entry.name} {self.now:%d %H:%M}")
        self.addCleanup(beat._store.close)
        return beat

    def start_subclass(self, **members: object) -> Any:
        kind = type("Subclass", (Scheduler,), members)
        return self.start_with(
            lambda app: app.add_periodic_task(3600, app.signature("job"), name="job"), kind
        )

    def closed_port(self) -> int:
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        return int(reserved.getsockname()[1])

    def advance(self, time: timedelta, *beats: Any) -> None:
        self.now += time
        for beat in beats:
            beat.tick()

    def jobs(self) -> list[str]:
        return [line.removeprefix("job ") for line in self.sent if line.startswith("job ")]

    def test_beats_that_start_at_different_times_share_an_interval(self) -> None:
        beats = []
        for _ in range(9):
            beats.insert(0, self.start(3600))
            self.advance(HOUR / 3, *beats[:3])
        self.assertEqual(self.jobs(), ["25 13:00", "25 14:00", "25 15:00"])

    def test_beat_that_starts_in_the_repeated_hour_does_not_repeat_the_tick(self) -> None:
        beats = []
        self.now += 11 * HOUR
        for _ in range(8):
            beats.insert(0, self.start(crontab(30, 2), timezone="Europe/Berlin"))
            self.advance(HOUR / 2, *beats[:3])
        self.assertEqual(self.jobs(), ["26 00:30"])

    def test_restarted_beat_catches_up_only_on_a_tick_that_nobody_has_sent(self) -> None:
        for file in "a", "b":
            self.start(crontab(0, 13), file=file).close()
        self.now += 50 * HOUR
        self.start(crontab(0, 13)).tick()
        self.assertEqual(self.jobs(), [])
        self.advance(HOUR, self.start(crontab(0, 13), file="a"))
        self.advance(HOUR, self.start(crontab(0, 13), file="b"))
        self.assertEqual(self.jobs(), ["27 15:00"])

    def test_starting_deadline_limits_the_catch_up(self) -> None:
        beat = self.start(crontab(0, 13), beat_cron_starting_deadline=60)
        self.advance(2 * HOUR, beat)
        self.advance(23 * HOUR, beat)
        self.assertEqual(self.jobs(), ["26 13:00"])

    def test_clock_that_is_set_back_neither_repeats_nor_stops_the_ticks(self) -> None:
        beat = self.start(3600)
        for hours in 1, -1, 1, 1:
            self.advance(hours * HOUR, beat)
        self.assertEqual(self.jobs(), ["25 13:00", "25 14:00"])

    def test_each_app_sends_the_built_in_cleanup_once(self) -> None:
        self.advance(16 * HOUR, *(self.start(3600, main) for main in ("shop", "shop", "blog", "blog")))
        self.assertEqual(self.sent.count("celery.backend_cleanup 26 04:00"), 2)

    def test_two_apps_of_one_name_are_reported(self) -> None:
        with self.assertLogs("celery.beat", "ERROR") as log:
            self.advance(HOUR, self.start(3600), self.start(3600, task_default_queue="blog"))
        self.assertIn("give each job its own name", log.output[0])

    def test_failed_send_is_reported_by_each_beat_and_not_repeated(self) -> None:
        beats = [self.start(3600) for _ in range(3)]
        beats[0].apply_async = mock.Mock(side_effect=OSError("no reply"))
        with self.assertLogs("celery.beat", "ERROR") as log:
            self.advance(HOUR, *beats)
        self.assertEqual(sum("may not have been sent" in line for line in log.output), 3)
        self.advance(HOUR / 2, *beats[::-1])
        self.advance(HOUR / 2, *beats[::-1])
        self.assertEqual(self.jobs(), ["25 14:00"])

    def test_request_to_stop_lets_the_send_finish(self) -> None:
        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: sys.exit()))
        beat = self.start(3600)
        send = beat.apply_async
        beat.apply_async = lambda entry, **_: (signal.raise_signal(signal.SIGTERM), send(entry))
        self.assertRaises(SystemExit, self.advance, HOUR, beat)
        self.assertEqual(self.jobs(), ["25 13:00"])

    def test_beat_without_a_broker_leaves_the_tick_to_others(self) -> None:
        dead = [f"redis://127.0.0.1:{self.closed_port()}" for _ in range(2)]
        cut_off, other = self.start(3600, broker_write_url=dead), self.start(3600)
        with self.assertLogs("celery.beat", "ERROR"):
            self.advance(HOUR, cut_off)
        self.advance(HOUR / 2, other)
        self.assertEqual(self.jobs(), ["25 13:30"])

    def test_beat_stays_with_the_broker_that_it_has_failed_over_to(self) -> None:
        dead = f"redis://127.0.0.1:{self.closed_port()}"
        beat = self.start(3600, broker_write_url=[dead, dead, "memory://"])
        self.advance(HOUR, beat)
        with mock.patch("kombu.transport.redis.Transport.establish_connection") as connect_to_dead:
            self.advance(HOUR, beat)
        connect_to_dead.assert_not_called()
        self.assertEqual(self.jobs(), ["25 13:00", "25 14:00"])

    def test_each_send_gets_a_new_producer(self) -> None:
        beat, producers = self.start(3600), []
        beat.apply_async = lambda entry, producer, **_: producers.append(producer)
        for _ in range(2):
            self.advance(HOUR, beat)
        self.assertIsNot(producers[0], producers[-1])

    def test_beats_on_different_brokers_of_one_list_are_one_app(self) -> None:
        dead = f"redis://127.0.0.1:{self.closed_port()}/1"
        failed_over = self.start(3600, broker_write_url=f"{dead};memory:///2")
        on_the_first = self.start(3600, broker_write_url="memory:///1")
        with self.assertNoLogs("celery.beat", "ERROR"):
            self.advance(HOUR, failed_over, on_the_first)
        self.assertEqual(self.jobs(), ["25 13:00"])

    def test_subclass_sees_the_entry_that_its_beat_sends(self) -> None:
        applied = mock.Mock()
        self.advance(HOUR, *(self.start_subclass(apply_entry=applied, producer="own") for _ in range(2)))
        applied.assert_called_once_with(mock.ANY, producer="own")

    def test_subclass_sees_each_tick_pass(self) -> None:
        reserved = []
        beat = self.start_subclass(
            reserve=lambda beat, entry: reserved.append(entry.name) or Scheduler.reserve(beat, entry)
        )
        self.advance(1.5 * HOUR, beat)
        self.assertEqual(reserved, ["job"])
        self.assertEqual(beat.schedule["job"].last_run_at, datetime(2025, 10, 25, 13, tzinfo=UTC))

    def test_subclass_or_its_entry_can_hold_a_tick_back(self) -> None:
        beats = [
            self.start_subclass(is_due=lambda _, entry: not_at_one(self.now)),
            self.start_subclass(Entry=ChoosyEntry),
        ]
        for _ in range(8):
            self.advance(HOUR / 4, *beats)
        self.assertEqual(self.jobs(), ["25 13:30", "25 14:00"])

    def test_subclass_that_cannot_decide_is_asked_again(self) -> None:
        beat = self.start_subclass(is_due=mock.Mock(side_effect=[OSError("no calendar"), (True, 1)]))
        with self.assertLogs("celery.beat", "ERROR"):
            self.advance(HOUR, beat)
        self.advance(HOUR / 2, beat)
        self.assertEqual(self.jobs(), ["25 13:30"])

    def test_arguments_of_an_unnamed_entry_stay_out_of_the_store(self) -> None:
        def add(app: Any) -> None:
            @app.task(name="shop.sync", shared=False)
            def sync(*args: object, **kwargs: object) -> None:
                pass

            canvases = sync.s("secret") | sync.s(), chord([sync.s("secret")], sync.s()), sync.map(["secret"])
            for signature in sync.s("secret 1"), sync.s("secret 2"), sync.s(key="secret"), *canvases:
                app.add_periodic_task(3600, signature)
            app.add_periodic_task(3600, sync.s())
            app.add_periodic_task(3600, sync.map(["secret"]), name="sync (all)")

        url = f"sqlite:{self.folder}/locks"
        kind = type("OnFile", (Scheduler,), {"locks": self.enterContext(holdfast.connect(url))})
        with mock.patch("holdfast._client.stand_ins", []):
            self.advance(HOUR, self.start_with(add, kind), self.start_with(add, kind))
        self.assertEqual(len(self.sent), 8)
        listed = subprocess.check_output(["holdfast", "jobs", "--json", "--store", url], text=True)
        self.assertNotIn("secret", listed)
        # Later releases must keep these names, or their beats would repeat the ticks of this one.
        for name in "shop.sync:659798ad338cd652", "shop.sync()", "sync (all)":
            self.assertIn(f'"beat:shop:{name}"', listed)

    def test_unnamed_entry_with_a_lazy_argument_is_sent_once(self) -> None:
        def add(app: Any) -> None:
            app.add_periodic_task(3600, app.signature("job", [BeatLazyFunc(datetime.now)]))

        self.advance(HOUR, self.start_with(add), self.start_with(add))
        self.assertEqual(len(self.sent), 1)
        self.assertRaisesRegex(holdfast.Error, "name=", self.start_with, lambda app: (add(app), add(app)))

    def test_solar_event_is_sent_once_by_beats_that_start_at_different_times(self) -> None:
        beats = []
        for _ in range(8):
            beats.insert(0, self.start(solar("sunrise", 52.5, 13.4)))
            self.advance(6 * HOUR, *beats[:3])
        self.assertEqual(self.jobs(), ["26 06:00", "27 06:00"])

    def test_ticks_are_celerys_own_while_the_clocks_do_not_change(self) -> None:
        rng = random.Random(1)
        choices = ["*", "*/7", "5"], ["*", "3,20"], ["*", "sun", "1-5"], ["*", "*/2", "13"], ["*", "6-7"]
        schedules = [crontab(*map(rng.choice, choices)) for _ in range(30)]
        schedules += [schedule(hours * HOUR, relative=True) for hours in (1, 24)]
        for when in [*schedules, solar("sunset", -37.8, 145), solar("sunrise", 78, 15)]:
            self.now += rng.randrange(10**6) * timedelta(seconds=1)
            beat = self.start(when, timezone="Asia/Kolkata")
            entry = beat.schedule["job"]
            want = self.now + entry.schedule.remaining_estimate(beat.app.now())
            _, got = plan_of(entry, beat.app).ticks.around(self.now)
            self.assertAlmostEqual(got, want, delta=timedelta(seconds=2), msg=when)

    def test_what_cannot_be_shared_is_refused_at_the_start(self) -> None:
        for when, text in (Custom(), "custom"), (crontab(nowfun=datetime.now), "nowfun"), (-1, "above 0"):
            self.assertRaisesRegex(holdfast.Error, text, self.start, when)
        self.assertRaisesRegex(holdfast.Error, "no name", self.start, 1, None)
        with mock.patch("holdfast._client.stand_ins", []), mock.patch.dict(os.environ, HOLDFAST_STORE=""):
            self.assertRaisesRegex(holdfast.Error, "HOLDFAST_STORE", self.start, 1)


unittest.main()
