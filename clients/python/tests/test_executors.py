"""Calls in an executor that go on after a block has canceled the wait for them."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import multiprocessing
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Awaitable
from typing import Any
from unittest import mock

import holdfast
import holdfast.testing

LIMIT = 20


class Work:
    """A function that returns when the test lets it."""

    def __init__(self) -> None:
        self.started, self.may_return = threading.Event(), threading.Event()

    def __call__(self) -> None:
        self.started.set()
        self.may_return.wait(LIMIT)


async def time_out(call: Awaitable[Any], started: Any) -> None:
    """Raise TimeoutError once the call's function runs."""
    wait = asyncio.ensure_future(call)
    await asyncio.sleep(0)
    assert started.wait(LIMIT)
    await asyncio.wait_for(wait, 0)


def meet(barrier: Any) -> None:
    for _ in range(2):
        barrier.wait(LIMIT)


class CanceledWaits(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.locks = self.stack.enter_context(holdfast.testing.store(max_wait=LIMIT))
        self.work = Work()
        self.addCleanup(self.work.may_return.set)

    def held(self, name: str = "k") -> bool:
        holdfast._errands.await_errands()
        return bool(holdfast.holders(name))

    async def assert_held_until_the_work_returns(self, *names: str) -> None:
        self.assertEqual([self.held(name) for name in names], [True] * len(names))
        self.work.may_return.set()
        async with holdfast.lock(names):
            pass

    async def abandon_work(self) -> None:
        await time_out(asyncio.to_thread(self.work), self.work.started)

    async def test_programs_mocks_keep_working(self) -> None:
        loop = asyncio.get_running_loop()
        with mock.patch.object(loop, "run_in_executor", mock.AsyncMock()):
            async with holdfast.lock("k"):
                await loop.run_in_executor(None, int)
            loop.run_in_executor.assert_awaited_once()
        with (
            mock.patch.object(holdfast.Lock, "__enter__", autospec=True),
            mock.patch.object(holdfast.Lock, "__exit__", autospec=True) as leave,
            holdfast.lock("k"),
        ):
            pass
        leave.assert_called_once()

    async def test_timeout_is_raised_at_once_and_the_next_call_waits(self) -> None:
        with self.assertRaises(TimeoutError):
            async with holdfast.lock("k") as lease:
                await self.abandon_work()
        self.assertTrue(lease.ended.is_set())
        self.assertRaises(holdfast.LostError, lease.check)
        with self.assertRaises(holdfast.HeldError) as caught:
            async with holdfast.lock("k", reentrant=True, wait=0):
                pass
        self.assertEqual(caught.exception.code, "held")
        await self.assert_held_until_the_work_returns("k")

    async def test_each_form_of_an_enclosing_block_keeps_its_lock(self) -> None:
        @holdfast.lock("a", reentrant=True)
        @holdfast.lock("d")
        async def call() -> None:
            with contextlib.suppress(TimeoutError):
                await time_out(asyncio.get_running_loop().run_in_executor(None, self.work), self.work.started)

        async with holdfast.lock("a"), await holdfast.lock("b").acquire_async():
            with holdfast.elect("c"):
                await call()
        await self.assert_held_until_the_work_returns("a", "b", "c", "d")

    async def test_loss_is_raised_and_the_lock_is_not_released(self) -> None:
        async def call() -> None:
            async with holdfast.lock("k") as lease:
                leases.append(lease)
                await asyncio.to_thread(self.work)

        leases: list[holdfast.Lease] = []
        task = asyncio.create_task(call())
        await asyncio.to_thread(self.work.started.wait, LIMIT)
        leases[0]._holds[0].end("it was revoked", "revoked")
        with self.assertRaises(holdfast.LostError):
            await task
        await self.assert_held_until_the_work_returns("k")

    async def test_outcome_of_a_run_is_recorded_afterwards(self) -> None:
        job = holdfast.once("k", 3600, attempts=2)
        with self.assertRaises(TimeoutError):
            async with job:
                await self.abandon_work()
        self.assertTrue(self.held())
        self.work.may_return.set()
        async with job as lease:
            self.assertEqual(lease.attempt, 2)

    async def test_call_in_a_process_keeps_the_lock(self) -> None:
        context = multiprocessing.get_context("spawn")
        with context.Manager() as manager, concurrent.futures.ProcessPoolExecutor(1, context) as pool:
            barrier = manager.Barrier(2)
            async with holdfast.lock("k"):
                wait = asyncio.get_running_loop().run_in_executor(pool, meet, barrier)
                barrier.wait(LIMIT)
                wait.cancel()
            held = self.held()
            barrier.wait(LIMIT)
        self.assertEqual((held, self.held()), (True, False))

    async def test_call_that_nobody_awaits_or_that_never_starts_keeps_no_lock(self) -> None:
        pool, loop = concurrent.futures.ThreadPoolExecutor(1), asyncio.get_running_loop()
        self.addCleanup(pool.shutdown, wait=False)
        async with holdfast.lock("k"):
            loop.run_in_executor(pool, self.work)
            loop.run_in_executor(pool, self.work).cancel()
            await asyncio.sleep(0)
        self.assertFalse(self.held())

    async def test_call_beside_one_that_fails_keeps_the_lock(self) -> None:
        def fail() -> None:
            self.work.started.wait(LIMIT)
            raise KeyError

        with self.assertRaises(KeyError):
            async with holdfast.lock("k"):
                await asyncio.gather(asyncio.to_thread(self.work), asyncio.to_thread(fail))
        await self.assert_held_until_the_work_returns("k")

    async def test_shielded_call_keeps_the_lock_after_a_timeout(self) -> None:
        with self.assertRaises(TimeoutError):
            async with holdfast.lock("k"):
                await time_out(asyncio.shield(asyncio.to_thread(self.work)), self.work.started)
        await self.assert_held_until_the_work_returns("k")

    async def test_kept_lock_is_logged_and_then_fails_the_calls_that_it_blocks(self) -> None:
        async def enter(lock: holdfast.Lock) -> None:
            async with lock:
                pass

        # A TTL of 30 s has passed as soon as the block has ended.
        self.stack.enter_context(mock.patch("holdfast._block.now", lambda: holdfast._clock.now() - 40))
        other_permit = await holdfast.semaphore("some", 2).acquire_async()
        logs = self.stack.enter_context(self.assertLogs("holdfast"))
        with self.assertRaises(TimeoutError):
            async with holdfast.lock("k"), holdfast.read_lock("read"), holdfast.semaphore("some", 2):
                earlier = asyncio.create_task(enter(holdfast.lock("k")), context=contextvars.Context())
                await self.abandon_work()
        permit = asyncio.create_task(enter(holdfast.semaphore("some", 2)))
        blocked = [holdfast.lock(["a", "k"]), holdfast.write_lock("read")]
        blocked += [holdfast.semaphore("some", 2, permits=2)]
        calls = [earlier, asyncio.to_thread(holdfast.lock("k").acquire), *map(enter, blocked)]
        for error in await asyncio.gather(*calls, return_exceptions=True):
            self.assertIsInstance(error, holdfast.HeldError)
            self.assertRegex(str(error), "keeps its lock until Work returns")
        self.assertEqual(sum("'k' has ended, but keeps its lock until Work" in s for s in logs.output), 1)
        await other_permit.release_async()
        await permit
        await enter(holdfast.read_lock("read"))
        await self.assert_held_until_the_work_returns("k")
        await enter(holdfast.lock(["a", "k", "read"]))  # No failed call is left in a queue.

    async def test_wait_that_times_out_names_the_function_without_its_arguments(self) -> None:
        def upload(password: str) -> None:
            self.work()

        with self.assertRaises(TimeoutError):
            async with holdfast.lock("k"):
                await time_out(asyncio.to_thread(functools.partial(upload, "hunter2")), self.work.started)
        with self.assertRaisesRegex(holdfast.HeldError, r"until \S+\.upload returns") as caught:
            await holdfast.lock("k", wait=0.01).acquire_async()
        self.assertNotIn("hunter2", str(caught.exception))

    async def test_look_up_of_a_host_keeps_no_lock(self) -> None:
        with mock.patch("socket.getaddrinfo", lambda *_: self.work()):
            with self.assertRaises(TimeoutError):
                async with holdfast.lock("k"):
                    lookup = asyncio.get_running_loop().getaddrinfo("localhost", 1)
                    await time_out(lookup, self.work.started)
        self.assertFalse(self.held())

    async def test_thread_that_asks_for_the_lock_gets_it(self) -> None:
        done = threading.Event()

        def work() -> None:
            self.work()
            with holdfast.lock("k"):
                done.set()

        with self.assertRaises(TimeoutError):
            async with holdfast.lock("k"):
                await time_out(asyncio.to_thread(work), self.work.started)
        self.work.may_return.set()
        self.assertTrue(await asyncio.to_thread(done.wait, LIMIT))

    async def test_wait_of_the_thread_for_another_lock_counts_as_nested(self) -> None:
        def work() -> None:
            self.work()
            within.set_result(holdfast._nested.within(lease._store))

        within: concurrent.futures.Future[list[str]] = concurrent.futures.Future()
        with self.assertRaises(TimeoutError):
            async with holdfast.lock("k") as lease:
                await time_out(asyncio.to_thread(work), self.work.started)
        self.work.may_return.set()
        self.assertEqual(within.result(LIMIT), [lease._holds[0].id])

    async def test_method_that_the_program_has_replaced_is_still_called(self) -> None:
        loop = asyncio.get_running_loop()
        with mock.patch.object(loop, "run_in_executor", wraps=loop.run_in_executor) as own:
            async with holdfast.lock("k"):
                self.assertEqual(await loop.run_in_executor(None, abs, -1), 1)
        own.assert_called_once_with(None, abs, -1)

    async def test_loop_that_cannot_be_observed_releases_at_once(self) -> None:
        loop = asyncio.get_running_loop()
        with mock.patch.object(loop, "run_in_executor", lambda *_: loop.create_future()):
            async with holdfast.lock("k"):
                loop.run_in_executor(None, self.work).cancel()
        self.assertFalse(self.held())


class Exit(unittest.TestCase):
    def test_lock_outlasts_its_loop_and_is_released_before_the_exit(self) -> None:
        program = """if True:
            import asyncio, sys, threading, holdfast
            locks, started, closed = holdfast.connect(sys.argv[1]), threading.Event(), threading.Event()

            def work():
                started.set()
                closed.wait()
                print("returned")

            async def main():
                async with locks.lock("k"):
                    holdfast.on_event(lambda event: print(event.type))
                    wait = loop.run_in_executor(None, work)
                    started.wait()
                    wait.cancel()

            loop = asyncio.new_event_loop()
            loop.run_until_complete(main())
            loop.close()
            locks.close()
            closed.set()
        """
        with tempfile.TemporaryDirectory() as folder:
            command = [sys.executable, "-c", program, f"sqlite:{folder}/locks"]
            result = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual((result.stdout, result.stderr), ("returned\nreleased\n", ""))
