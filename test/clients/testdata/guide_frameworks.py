"""Runs the examples of the Python guide that need a framework. They are files in the working directory."""

import datetime
import importlib
import logging
import queue
import sys
import threading
import unittest
from unittest import mock

import celery
import exports
import fastapi
import httpx
import jobs
from apscheduler.events import EVENT_JOB_ERROR, EVENT_JOB_EXECUTED
from celery.contrib.testing.worker import start_worker
from django.conf import settings

import holdfast
import holdfast.testing

settings.configure()


class FastAPI(unittest.IsolatedAsyncioTestCase):
    """Another test runs this example on real databases."""

    async def test_busy_and_lost_locks_have_their_statuses(self):
        app, sessions = fastapi.FastAPI(), mock.MagicMock()
        myapp = mock.Mock(app=app, sessions=sessions, current_user=lambda: None, db=lambda: mock.AsyncMock())
        with mock.patch.dict(sys.modules, myapp=myapp):
            api = importlib.import_module("api")

        async def add_fee():
            async with httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://app") as client:
                return (await client.post("/invoices/42/fees")).status_code

        with holdfast.testing.store() as store:
            self.assertEqual(await add_fee(), 200)
            sessions.begin.return_value.__aexit__.side_effect = lambda *_: store.lose("lock:invoice:42")
            self.assertEqual(await add_fee(), 503)
            with mock.patch.object(api.locks, "lock", lambda name, wait: store.lock(name, wait=0)):
                with store.busy("lock:invoice:42"):
                    self.assertEqual(await add_fee(), 409)


class Scheduler(unittest.TestCase):
    def test_second_start_of_a_tick_is_skipped(self):
        events, jobs.send_report = queue.SimpleQueue(), mock.Mock()
        jobs.scheduler.add_listener(events.put, EVENT_JOB_EXECUTED | EVENT_JOB_ERROR)
        (job,) = jobs.scheduler.get_jobs()
        for _ in range(2):
            job.modify(next_run_time=datetime.datetime.now(datetime.UTC), misfire_grace_time=None)
            self.assertIsNone(events.get(timeout=60).exception)
        jobs.send_report.assert_called_once()

    def test_refusal_of_another_lock_reaches_the_scheduler(self):
        for error in (holdfast.HeldError, holdfast.NotDueError):
            jobs.send_report = mock.Mock(side_effect=error)
            with holdfast.testing.store():
                self.assertRaises(error, jobs.report)


class Exports(unittest.TestCase):
    def test_lock_lasts_until_the_task_ends_and_no_log_has_its_handle(self):
        worker = celery.Celery(broker="memory://", broker_transport_options={"polling_interval": 0.05})
        proceed, ended, handles = threading.Event(), queue.SimpleQueue(), []
        exports.write_export = mock.Mock(side_effect=lambda: proceed.wait(60))

        @celery.signals.task_postrun.connect
        def report(args, state, **_):
            handles.append(args[0])
            ended.put(state)

        with start_worker(worker, perform_ping_check=False), self.assertLogs("celery", logging.INFO) as logs:
            self.assertEqual([exports.start_export(None).status_code for _ in range(2)], [202, 409])
            proceed.set()
            self.assertEqual(ended.get(timeout=60), "SUCCESS")
            exports.export.apply_async(handles[:1], argsrepr="(hidden)")
            self.assertEqual(ended.get(timeout=60), "FAILURE")
        exports.write_export.assert_called_once()
        self.assertNotIn(handles[0][4:20], repr([logs.output, *map(vars, logs.records)]))

    def test_lock_is_released_if_the_task_cannot_be_queued(self):
        with mock.patch.object(exports, "export") as export:
            export.apply_async.side_effect = OSError
            self.assertRaises(OSError, exports.start_export, None)
        self.assertEqual(exports.locks.holders("lock:export"), [])

    def test_refusal_of_another_lock_is_not_taken_for_a_running_export(self):
        with mock.patch.object(exports, "export") as export:
            export.apply_async.side_effect = holdfast.HeldError
            self.assertRaises(holdfast.HeldError, exports.start_export, None)

    def test_lock_is_released_if_the_retry_cannot_be_queued(self):
        exports.write_export = mock.Mock(side_effect=ConnectionError)
        handle = exports.locks.lock("lock:export", ttl=900).acquire().detach()
        with mock.patch.object(exports.export, "retry", side_effect=OSError("no broker")):
            self.assertRaisesRegex(OSError, "no broker", exports.export, handle)
        self.assertEqual(exports.locks.holders("lock:export"), [])
