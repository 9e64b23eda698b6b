"""The progress timeout of an election, and the log of a lease's end."""

import asyncio
import contextlib
import logging.handlers
import queue
import time
import unittest
from unittest import mock

import holdfast
import holdfast.testing
from holdfast._clock import now


class Progress(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.locks = stack.enter_context(holdfast.testing.store())
        self.records = queue.SimpleQueue()
        handler = logging.handlers.QueueHandler(self.records)
        stack.enter_context(mock.patch.object(logging.getLogger("holdfast"), "handlers", [handler]))
        self.skipped = 0
        stack.enter_context(mock.patch("holdfast._hold.now", lambda: now() + self.skipped))

    def assert_ends(self, code, call):
        with self.assertRaises(holdfast.LostError) as caught:
            call()
        self.assertEqual(caught.exception.code, code)

    def test_progress_restarts_the_timeout_until_it_is_late(self):
        lease = holdfast.elect("k", progress_timeout=100, ttl=3600).acquire()
        for _ in range(5):
            self.skipped += 70
            lease.progress()
        self.skipped += 100
        for call in (lease.progress, lease.progress, lease.check, lease.release):
            self.assert_ends("no_progress", call)
        self.assertEqual(holdfast.holders("k"), [])

    def test_earlier_end_keeps_its_cause(self):
        lease = holdfast.elect("k", progress_timeout=100, ttl=30).acquire()
        self.skipped += 200
        self.assert_ends("expired", lease.progress)
        self.assert_ends("expired", lease.release)

    def test_hung_leader_is_logged_and_deposed_but_keeps_its_lock(self):
        lease = holdfast.elect("k", progress_timeout=0.1, ttl=600).acquire()
        self.assertRegex(self.records.get(timeout=20).getMessage(), "'k' has ended: .*no progress")
        limit = time.monotonic() + 30
        while holdfast.leader("k", after=lease.token):
            self.assertLess(time.monotonic(), limit)
        self.assertIsNone(holdfast.elect("k").try_acquire())
        self.assert_ends("no_progress", lease.release)
        self.assertTrue(self.records.empty())

    def test_timeout_cancels_an_asynchronous_block(self):
        async def lead():
            async with holdfast.elect("k", progress_timeout=0.1):
                await asyncio.Event().wait()

        self.assert_ends("no_progress", lambda: asyncio.run(asyncio.wait_for(lead(), 20)))

    def test_progress_of_another_lease_only_checks_it(self):
        with holdfast.lock(["a", "b"]) as lease:
            lease.progress()
        self.assert_ends("released", lease.progress)
        self.assertTrue(self.records.empty())

    def test_loss_is_logged_before_the_program_looks(self):
        lease = holdfast.elect("k", progress_timeout=0.1).acquire()
        self.assertRegex(self.records.get(timeout=20).getMessage(), "'k' has ended: .*progress")
        self.assert_ends("no_progress", lease.release)
        self.assertTrue(self.records.empty())

    def test_end_of_max_hold_is_not_logged(self):
        lease = holdfast.lock("k", max_hold=0.3).acquire()
        self.assertTrue(lease.ended.wait(20))
        self.assert_ends("max_hold", lease.release)
        self.assertTrue(self.records.empty())

    def test_useless_timeout_is_refused(self):
        for timeout in (0, 0.01, -1, float("nan"), float("inf"), "5", True):
            with self.assertRaisesRegex(holdfast.Error, "progress_timeout must be"):
                holdfast.elect("k", progress_timeout=timeout).acquire()
        self.assertRaises(TypeError, holdfast.lock, "k", progress_timeout=5)
