"""Calls for a name that an enclosing block holds."""

import asyncio
import contextlib
import contextvars
import unittest

import holdfast
import holdfast.testing


class WithAStore(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.locks = stack.enter_context(holdfast.testing.store(max_wait=30))

    def refusal(self, lock: holdfast.Lock) -> holdfast.Error:
        with self.assertRaises(holdfast.Error) as caught, lock:
            pass
        return caught.exception


class Permits(WithAStore):
    async def test_tasks_of_a_holder_get_the_free_permits(self) -> None:
        @holdfast.semaphore("crawl", 10)
        async def crawl(depth: int) -> int:
            children = [crawl(depth - 1) for _ in range(3 if depth else 0)]
            return 1 + sum(await asyncio.gather(*children))

        self.assertEqual(await crawl(1), 4)

    def test_call_is_refused_once_the_enclosing_blocks_leave_too_few(self) -> None:
        with holdfast.semaphore("k", 5, permits=2), holdfast.semaphore("k", 5):
            with holdfast.semaphore("k", 5, permits=2):
                self.assertIsNone(holdfast.semaphore("k", 5).try_acquire())
            error = self.refusal(holdfast.semaphore("k", 5, permits=3))
        self.assertEqual((type(error), error.code), (holdfast.Error, "deadlock"))
        self.assertIn("3 of the 5 permits of 'k', and would wait for itself to get 3 more", str(error))

    def test_permits_of_another_name_do_not_count(self) -> None:
        with holdfast.semaphore("other", 2, permits=2), holdfast.semaphore("k", 2):
            holdfast.semaphore("k", 2).acquire().release()

    def test_nested_call_with_another_limit_is_told_so(self) -> None:
        with holdfast.semaphore("k", 5, permits=3):
            self.assertEqual(self.refusal(holdfast.semaphore("k", 2)).code, "kind")

    def test_nested_call_of_another_kind_is_refused(self) -> None:
        mutex, permit = holdfast.lock("k"), holdfast.semaphore("k", 5)
        for outer, inner in ((mutex, permit), (permit, mutex)):
            with outer:
                self.assertEqual(self.refusal(inner).code, "deadlock")

    async def test_plain_wait_may_stall_only_the_blocks_that_enclose_it(self) -> None:
        permit, entered, done = holdfast.semaphore("k", 3), asyncio.Event(), asyncio.Event()
        async with permit:
            permit.acquire().release()

        async def hold() -> None:
            async with permit:
                entered.set()
                await done.wait()

        holder = asyncio.create_task(hold())
        await entered.wait()
        error = self.refusal(permit)
        self.assertEqual(error.code, "deadlock")
        self.assertIn("use async with", str(error))
        permit.acquire(wait=0).release()
        done.set()
        await holder


class Remedies(WithAStore):
    def test_reentry_is_advised_only_where_it_would_help(self) -> None:
        mutex = holdfast.lock("k")
        for outer, inner, helps in (
            (mutex, mutex, True),
            (holdfast.write_lock("k"), mutex, True),
            (holdfast.read_lock("k"), mutex, False),
            (mutex, holdfast.read_lock("k"), False),
            (mutex, holdfast.lock(["k", "m"]), False),
            (holdfast.semaphore("s", 1), holdfast.semaphore("s", 1), False),
        ):
            with outer:
                message = str(self.refusal(inner))
            self.assertEqual("reentrant=True" in message, helps, message)
            self.assertNotIn("task", message)

    async def test_other_task_or_thread_is_told_that_it_cannot_share_the_lease(self) -> None:
        lock = holdfast.lock("k", reentrant=True)

        async def in_task() -> holdfast.Error:
            return self.refusal(lock)

        async with lock:
            task, thread = await asyncio.shield(in_task()), await asyncio.to_thread(self.refusal, lock)
        self.assertIn("another task cannot share the lease, so pass the lease", str(task))
        self.assertRegex(str(thread), "another thread cannot share the lease.*move the outer block")
        self.assertNotIn("Context()", str(thread))

    async def test_child_task_is_told_how_to_start_outside_the_lock(self) -> None:
        @holdfast.lock("k")
        async def work() -> int:
            return holdfast.current_lease().token

        async with holdfast.lock("k") as lease:
            with self.assertRaises(holdfast.Error) as caught:
                await asyncio.create_task(work())
            task = contextvars.Context().run(asyncio.create_task, work())
            await asyncio.sleep(0)  # The task asks while the lock is held.
        self.assertGreater(await task, lease.token)
        self.assertIn("contextvars.Context().run(asyncio.create_task, ", str(caught.exception))
        self.assertNotIn("reentrant", str(caught.exception))
