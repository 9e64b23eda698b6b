"""The warnings about locks that a program has forgotten."""

import asyncio
import contextlib
import logging.handlers
import queue
import threading
import unittest
from unittest import mock

import holdfast
import holdfast.testing


class StuckLocks(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.locks = stack.enter_context(holdfast.testing.store())
        stack.enter_context(mock.patch("holdfast._lock.LONG_WAIT", 0))
        stack.enter_context(mock.patch("holdfast._renewer.PERIOD", 0.02))
        stack.enter_context(mock.patch.dict(holdfast._report._warned, clear=True))
        self.records = queue.SimpleQueue()
        handler = logging.handlers.QueueHandler(self.records)
        stack.enter_context(mock.patch.object(logging.getLogger("holdfast"), "handlers", [handler]))

    def warning(self):
        # A thread reports the end of an earlier test's dropped leases, perhaps only during this one.
        while "its agent has ended" in (message := self.records.get(timeout=20).getMessage()):
            pass
        return message

    def release_after_a_warning(self, lease):
        def release():
            try:
                warnings.append(self.warning())
            finally:
                lease.release()

        warnings = []
        threading.Thread(target=release).start()
        return warnings

    def test_wait_behind_the_threads_own_lease_warns_and_goes_on(self):
        warnings = self.release_after_a_warning(holdfast.lock("k").acquire())
        with holdfast.lock(["a", "k"]):
            self.assertRegex(warnings[0], "waiting for 'k' behind a lease that its own thread")

    def test_only_a_wait_behind_the_tasks_own_lease_warns(self):
        async def main():
            others = await asyncio.create_task(holdfast.lock("other").acquire_async())
            with self.locks.busy("busy"):
                for name in ("other", "busy"):
                    with self.assertRaises(holdfast.HeldError):
                        await holdfast.lock(name, wait=0.1).acquire_async()
            await others.release_async()
            warnings = self.release_after_a_warning(await holdfast.lock("own").acquire_async())
            async with holdfast.lock("own"):
                self.assertIn("'own'", warnings[0])

        asyncio.run(main())

    def test_dropped_lease_warns_once_and_stays_renewed(self):
        holdfast.lock("released").acquire().release()
        with mock.patch("holdfast._lock.LONG_WAIT", 600):  # The second call comes behind its own lease.
            holds = [holdfast.semaphore("k", 2).acquire()._holds[0] for _ in range(2)]
        self.assertIn("the lease on 'k' was dropped", self.warning())
        self.assertTrue(self.records.empty())
        self.assertEqual(self.locks._store().session.renewer.holds(), holds)

    def test_dropped_lease_of_a_coroutine_warns(self):
        async def main():
            await holdfast.lock(["a", "b"]).acquire_async()
            self.assertIn("the lease on 'a', 'b' was dropped", self.warning())

        asyncio.run(main())
