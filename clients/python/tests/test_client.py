"""The calls that also work with the last release's agent. test/clients runs these tests under an agent."""

import asyncio
import contextlib
import contextvars
import os
import signal
import subprocess
import threading
import time
import unittest
from unittest import mock

import holdfast

YEARLY = "CRON_TZ=UTC 0 0 1 1 *"


def revoke(name):
    subprocess.run(["holdfast", "unlock", "--yes", name], check=True, capture_output=True)


def elsewhere(lock):
    """Use a lock as an unrelated caller, and return its token or the code of its error."""
    try:
        return contextvars.Context().run(lock(lambda: holdfast.current_lease().token))
    except holdfast.Error as error:
        return error.code


class Blocks(unittest.TestCase):
    def test_block_excludes_others_until_it_ends(self):
        with self.assertRaises(KeyError), holdfast.lock("a/ä") as lease:
            self.assertEqual(elsewhere(holdfast.lock("a/ä", wait=0)), "held")
            raise KeyError
        self.assertGreater(elsewhere(holdfast.lock("a/ä", wait=0)), lease.token)
        self.assertRaises(holdfast.LostError, lease.check)

    def test_threads_share_a_decorated_function(self):
        tokens = []
        add = holdfast.lock("shared")(lambda: tokens.append(holdfast.current_lease().token))
        threads = [threading.Thread(target=add) for _ in range(20)]
        for step in (threading.Thread.start, threading.Thread.join):
            for thread in threads:
                step(thread)
        self.assertEqual((len(tokens), tokens), (20, sorted(set(tokens))))

    def test_nested_call_is_refused(self):
        with holdfast.lock("nested"), self.assertRaisesRegex(holdfast.Error, "wait for itself"):
            holdfast.lock("nested").__enter__()
        with holdfast.lock("nested"), self.assertRaises(holdfast.HeldError) as caught:
            holdfast.lock("nested", wait=0).__enter__()
        self.assertEqual(caught.exception.code, "deadlock")

    def test_thread_with_the_context_of_a_block_is_not_nested(self):
        codes = []

        def attempt():
            with self.assertRaises(holdfast.HeldError) as caught:
                holdfast.lock("inherited", wait=0).__enter__()
            codes.append(caught.exception.code)

        with holdfast.lock("inherited"):
            thread = threading.Thread(target=contextvars.copy_context().run, args=(attempt,))
            thread.start()
            thread.join()
        self.assertEqual(codes, ["held"])

    def test_error_of_a_signal_handler_ends_the_wait(self):
        def ring(*_):
            raise TimeoutError("timed out")

        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, ring))
        with holdfast.lock("alarm"):
            for delay in (0.03, 0.2):  # during the first request, and after it
                with self.assertRaises(TimeoutError):
                    signal.setitimer(signal.ITIMER_REAL, delay)
                    elsewhere(holdfast.lock("alarm", wait=20))
        self.assertIsInstance(elsewhere(holdfast.lock("alarm", wait=15)), int)

    def test_lease_outlasts_its_first_deadline(self):
        with holdfast.lock("renewed") as lease:
            first = time.monotonic() + lease.remaining()
            lease._holds[0].deadline -= 10
            while time.monotonic() + lease.remaining() < first - 5:
                self.assertFalse(lease.ended.wait(0.05))

    def test_lease_ends_with_the_thread_that_renews_it(self):
        with self.assertRaisesRegex(holdfast.LostError, "thread"), holdfast.lock("orphan") as lease:
            renewer = lease._sessions[0].renewer
            with mock.patch.object(renewer, "_step", side_effect=SystemExit):
                renewer._alarm.ring()
                self.assertTrue(lease.ended.wait(20))

    def test_block_can_end_in_another_context(self):
        lock = holdfast.lock("contexts", wait=0)
        lease = contextvars.Context().run(lock.__enter__)
        lock.__exit__(None, None, None)
        self.assertGreater(elsewhere(lock), lease.token)

    def test_interrupt_at_the_start_of_a_block_leaves_nothing(self):
        lock = holdfast.lock("interrupted", wait=0)
        with mock.patch("holdfast._renewer.Renewer.add", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, lock.__enter__)
        self.assertIsInstance(elsewhere(holdfast.lock("interrupted", wait=15)), int)

    def test_interrupt_at_the_end_of_a_block_leaves_nothing(self):
        def interrupt():
            del lease._stop
            raise KeyboardInterrupt

        with self.assertRaises(KeyboardInterrupt), holdfast.lock("ending") as lease:
            lease._stop = interrupt
        self.assertIsInstance(elsewhere(holdfast.lock("ending", wait=15)), int)

    def test_block_that_ends_after_a_loss_raises(self):
        for ending in (lambda: None, lambda: exit(0), lambda: 1 / 0):
            with self.assertRaises(holdfast.LostError), holdfast.lock("late") as lease:
                with mock.patch("holdfast._hold.now", return_value=holdfast._clock.now() + 30):
                    self.assertEqual(lease.remaining(), 0)
                lease._holds[0].extend({"valid": 30}, holdfast._clock.now())  # a late reply
                ending()

    def test_forked_child_leaves_the_lease_to_its_parent(self):
        lock = holdfast.lock("forked", wait=0)
        with lock as lease:
            if (child := os.fork()) == 0:
                try:
                    ended = lease.ended.wait(20)
                    lock.__exit__(None, SystemExit(), None)
                    os._exit(not ended or lease.remaining() > 0 or elsewhere(lock) != "held")
                finally:
                    os._exit(2)
            self.assertEqual(os.waitpid(child, 0)[1], 0)

    def test_readers_and_permits_are_shared(self):
        with holdfast.read_lock("rw"), holdfast.semaphore("sem", 3, permits=2):
            self.assertIsInstance(elsewhere(holdfast.read_lock("rw", wait=0)), int)
            self.assertEqual(elsewhere(holdfast.write_lock("rw", wait=0)), "held")
            self.assertIsInstance(elsewhere(holdfast.semaphore("sem", 3, wait=0)), int)
            self.assertEqual(elsewhere(holdfast.semaphore("sem", 3, permits=2, wait=0)), "held")

    def test_leader_is_published(self):
        with holdfast.elect("a&b", "here") as lease:
            self.assertEqual(holdfast.leader("a&b"), holdfast.Leader("here", lease.token))
        self.assertIsNone(holdfast.leader("a&b", after=lease.token))

    def test_tick_is_repeated_only_after_a_failure(self):
        tick = holdfast.tick("job", YEARLY, attempts=3)
        self.assertRaises(ZeroDivisionError, tick(lambda: 1 / 0))
        with tick as lease:
            self.assertEqual((lease.attempt, lease.tick.month), (2, 1))
        self.assertRaises(holdfast.NotDueError, tick(print))

    def test_tick_that_is_marked_as_interrupted_is_repeated(self):
        with holdfast.tick("stopped", YEARLY, attempts=2) as lease:
            lease.mark_interrupted()
        with holdfast.tick("stopped", YEARLY, attempts=2) as lease:
            self.assertEqual(lease.attempt, 2)

    def test_period_has_one_run(self):
        self.assertIsInstance(elsewhere(holdfast.once("period", 600)), int)
        self.assertRaises(holdfast.NotDueError, holdfast.once("period", 600)(print))

    def test_mistakes_are_named(self):
        for variable, value, message in [
            ("HOLDFAST_AGENT", "redis://127.0.0.1", "not an address"),
            ("HOLDFAST_AGENT_TOKEN", "wrong", "token is missing or wrong"),
        ]:
            with mock.patch.dict(os.environ, {variable: value}):
                self.assertRaisesRegex(holdfast.Error, message, holdfast.lock("k").__enter__)
        with mock.patch.dict(os.environ, HOLDFAST_AGENT="", HOLDFAST_STORE=" "):
            self.assertRaisesRegex(holdfast.UnavailableError, "sqlite:", holdfast.lock("k").__enter__)
        self.assertRaisesRegex(holdfast.Error, "finite", holdfast.semaphore("k", float("nan")).__enter__)
        self.assertRaisesRegex(TypeError, "timeout", holdfast.lock, "k", timeout=1)
        self.assertRaises(TypeError, holdfast.lock("k"), contextlib.contextmanager(lambda: (yield)))
        self.assertRaises(TypeError, holdfast.lock("k")(lambda: asyncio.sleep(0)))


class AsyncBlocks(unittest.IsolatedAsyncioTestCase):
    async def test_loss_cancels_the_block(self):
        with self.assertRaises(holdfast.LostError):
            async with holdfast.lock("canceled", ttl=6):
                await asyncio.to_thread(revoke, "canceled")
                await asyncio.sleep(60)
                raise KeyboardInterrupt("the block was not canceled")
        self.assertEqual(asyncio.current_task().cancelling(), 0)

    async def test_coroutine_that_returns_a_generator_is_refused(self):
        async def rows():
            yield

        @holdfast.lock("rows")
        async def query():
            return rows()

        with self.assertRaisesRegex(TypeError, "around the code that consumes it"):
            await query()

    async def test_thread_that_works_for_a_block_is_nested(self):
        async with holdfast.lock("helper"):
            with self.assertRaisesRegex(holdfast.Error, "wait for itself"):
                await asyncio.to_thread(holdfast.lock("helper", wait=5).__enter__)

    async def test_canceled_wait_leaves_nothing(self):
        async with holdfast.lock("left"):
            self.assertEqual(elsewhere(holdfast.lock("left", wait=0)), "deadlock")
            waiter = contextvars.Context().run(asyncio.create_task, holdfast.lock("left").__aenter__())
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(waiter, 0.2)
        self.assertIsInstance(elsewhere(holdfast.lock("left", wait=15)), int)

    async def test_more_tasks_than_executor_threads_take_turns(self):
        count = 0

        @holdfast.lock("tasks")
        async def add():
            nonlocal count
            count = await asyncio.sleep(0.001, count + 1)

        await asyncio.gather(*(add() for _ in range(50)))
        self.assertEqual(count, 50)
