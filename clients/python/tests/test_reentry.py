"""The reentrant mutex."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import os
import sys
import time
import types
import warnings
from collections.abc import AsyncIterator, Iterator
from unittest import mock

from test_nested import WithAStore

import holdfast
import holdfast.testing

LOCK = holdfast.lock("k", reentrant=True)


class Case(WithAStore):
    def assert_held(self, lease: holdfast.Lease) -> None:
        lease.check()
        self.assertEqual(len(holdfast.holders("k")), 1)

    def assert_free(self) -> None:
        self.assertEqual(holdfast.holders("k"), [])


class PlainBlocks(Case):
    def test_recursion_shares_one_lease_until_the_outermost_call_ends(self) -> None:
        @holdfast.lock(lambda depth: "k", reentrant=True)
        def descend(depth: int) -> set[holdfast.Lease]:
            inner = descend(depth - 1) if depth else set()
            self.assert_held(holdfast.current_lease())
            return inner | {holdfast.current_lease()}

        self.assertEqual(len(descend(5)), 1)
        self.assert_free()

    def test_error_or_interrupt_of_an_inner_block_leaves_the_lock_held(self) -> None:
        with LOCK as lease:
            for error in (KeyError, KeyboardInterrupt):
                with self.assertRaises(error), LOCK:
                    raise error
                self.assert_held(lease)
        self.assert_free()

    def test_exit_stack_ends_the_inner_block_first(self) -> None:
        with contextlib.ExitStack() as outer:
            lease = outer.enter_context(LOCK)
            with contextlib.ExitStack() as inner:
                inner.enter_context(LOCK)
            self.assert_held(lease)
        self.assert_free()

    def test_eight_threads_count_exactly(self) -> None:
        count = 0

        @LOCK
        def add(_: int) -> None:
            nonlocal count
            with LOCK:
                before = count
            time.sleep(0)  # This lets the other threads run.
            count = before + 1

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(add, range(80)))
        self.assertEqual(count, 80)

    def test_thread_with_the_context_of_a_block_does_not_share_its_lease(self) -> None:
        impatient = holdfast.lock("k", reentrant=True, wait=0)
        with LOCK, concurrent.futures.ThreadPoolExecutor(1) as pool:
            error = pool.submit(contextvars.copy_context().run, self.refusal, impatient).result()
        self.assertEqual(error.code, "held")

    def test_forked_child_takes_a_lease_of_its_own(self) -> None:
        with LOCK, warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # of a fork beside threads
            if (child := os.fork()) == 0:
                status = 1
                try:
                    with LOCK:  # The test store is new in a child.
                        status = 0
                finally:
                    os._exit(status)
            self.assertEqual(os.waitpid(child, 0)[1], 0)

    def test_inner_block_sends_nothing_and_has_no_events(self) -> None:
        events: list[holdfast.Event] = []
        with LOCK, mock.patch.object(holdfast._session.Session, "ask") as ask:
            remove = holdfast.on_event(events.append)
            with holdfast.lock("k", reentrant=True, wait=0, fair=True):
                pass
            remove()
        self.assertEqual((ask.call_count, events), (0, []))

    def test_only_the_inner_block_needs_the_option(self) -> None:
        with LOCK:
            self.assertEqual(self.refusal(holdfast.lock("k")).code, "deadlock")
        for make_outer in (
            lambda: holdfast.lock("k"),
            lambda: holdfast.lock("k").acquire(),
            lambda: holdfast.lock(["a", "k"]),
            lambda: holdfast.write_lock("k"),
            lambda: holdfast.elect("k"),
        ):
            with make_outer() as outer, holdfast.lock("other") as other:
                with LOCK as inner:
                    self.assertEqual((inner, holdfast.current_lease()), (outer, outer))
                self.assertIs(holdfast.current_lease(), other)

    def test_lease_that_admits_others_or_lacks_a_name_is_not_shared(self) -> None:
        for outer, inner in (
            (holdfast.read_lock("k"), LOCK),
            (holdfast.semaphore("s", 2), holdfast.lock("s", reentrant=True)),
            (LOCK, holdfast.lock(["k", "m"], reentrant=True)),
        ):
            with outer:
                self.assertEqual(self.refusal(inner).code, "deadlock")

    def test_lease_of_another_store_is_not_shared(self) -> None:
        with LOCK as outer, holdfast.testing.store(), LOCK as inner:
            self.assertIsNot(inner, outer)

    def test_acquire_does_not_share(self) -> None:
        with LOCK:
            self.assertRaisesRegex(holdfast.Error, "wait for itself", LOCK.acquire)

    def test_inner_block_raises_a_loss_and_takes_no_new_lease(self) -> None:
        outer, work = contextlib.ExitStack(), mock.Mock()
        outer.enter_context(LOCK)
        try:
            with self.assertRaises(holdfast.LostError), LOCK:
                self.locks.lose("k")
            with self.assertRaises(holdfast.LostError), LOCK:
                work()
            work.assert_not_called()
            self.assert_free()
        finally:  # As a with statement, this would replace a failed assertion by its LostError.
            self.assertRaises(holdfast.LostError, outer.close)

    def test_inner_block_cannot_end_the_lease(self) -> None:
        with LOCK.acquire() as lease:
            with LOCK:
                for end in (lease.detach, lease.release):
                    self.assertRaisesRegex(holdfast.Error, "shares this lease", end)
            self.assert_held(lease)
            holdfast.adopt(lease.detach()).acquire().release()

    def test_generator_that_outlasts_the_outer_block_learns_of_it_and_hinders_nobody(self) -> None:
        def rows() -> Iterator[None]:
            with LOCK:
                yield

        with LOCK as first:
            suspended = rows()
            next(suspended)
        with LOCK as second:
            self.assertGreater(second.token, first.token)
            self.assertRaises(holdfast.LostError, next, suspended)
            self.assert_held(second)

    def test_suspended_generator_shares_its_lease_only_with_its_own_code(self) -> None:
        @contextlib.contextmanager
        def wrapped() -> Iterator[holdfast.Lease]:
            with LOCK as lease:
                yield lease

        def rows(lock: contextlib.AbstractContextManager[holdfast.Lease]) -> Iterator[bool]:
            with lock as lease:
                while True:
                    yield LOCK(holdfast.current_lease)() is lease

        for make_lock in (lambda: LOCK, wrapped, LOCK.acquire):
            with contextlib.closing(rows(make_lock())) as suspended:
                self.assertTrue(next(suspended))
                with self.assertRaises(holdfast.Error) as caught, LOCK:
                    pass
                self.assertEqual(caught.exception.code, "deadlock")
                self.assertIn("a suspended generator cannot share", str(caught.exception))
                self.assertTrue(next(suspended))
        with wrapped() as outer, LOCK as inner:
            self.assertIs(inner, outer)

    def test_inner_blocks_leave_room_for_the_other_leases_in_a_report_of_waits(self) -> None:
        with holdfast.lock("first") as first, contextlib.ExitStack() as stack:
            for _ in range(holdfast._nested.MAX_WITHIN + 1):
                stack.enter_context(LOCK)
            self.assertIn(first._holds[0].id, holdfast._nested.within(first._store))

    def test_import_of_greenlet_in_another_thread_changes_nothing(self) -> None:
        half_imported = types.ModuleType("greenlet")
        with LOCK as outer, mock.patch.dict(sys.modules, greenlet=half_imported), LOCK as inner:
            self.assertIs(inner, outer)

    def test_plain_call_in_a_copy_of_the_context_shares_the_lease(self) -> None:
        with LOCK as outer:
            self.assertIs(contextvars.copy_context().run(LOCK(holdfast.current_lease)), outer)

    def test_generator_that_only_its_context_keeps_frees_its_lock(self) -> None:
        def rows() -> Iterator[None]:
            with LOCK:
                yield

        def request() -> None:
            contextvars.ContextVar("response").set(body := rows())
            next(body)

        contextvars.Context().run(request)
        self.assert_free()

    def test_option_must_be_a_boolean(self) -> None:
        self.assertRaisesRegex(TypeError, "True or False", holdfast.lock, "k", reentrant="false")


class AsynchronousBlocks(Case):
    async def test_recursion_and_plain_blocks_share_the_lease_of_their_task(self) -> None:
        @LOCK
        async def descend(depth: int) -> set[holdfast.Lease]:
            inner = await descend(depth - 1) if depth else set()
            with LOCK as lease:
                self.assert_held(lease)
            return inner | {lease}

        self.assertEqual(len(await descend(5)), 1)
        self.assert_free()

    async def test_error_or_cancellation_of_an_inner_block_leaves_the_lock_held(self) -> None:
        async with LOCK as lease:
            with self.assertRaises(KeyError):
                async with LOCK:
                    raise KeyError
            self.assert_held(lease)
            with self.assertRaises(asyncio.CancelledError):
                async with LOCK:
                    asyncio.current_task().cancel()
                    await asyncio.Event().wait()
            self.assert_held(lease)
        self.assert_free()

    async def test_loss_cancels_the_task_during_and_after_an_inner_block(self) -> None:
        async def lose() -> None:
            self.locks.lose("k")
            await asyncio.sleep(60)
            raise KeyboardInterrupt("the block was not canceled")

        with self.assertRaises(holdfast.LostError):
            async with LOCK, LOCK:
                await lose()
        with self.assertRaises(holdfast.LostError):
            async with LOCK:
                async with LOCK:
                    pass
                await lose()

    async def test_child_tasks_and_threads_do_not_share_the_lease(self) -> None:
        @LOCK
        async def work() -> None:
            pass

        async with LOCK:
            children = [*(work() for _ in range(10)), asyncio.to_thread(LOCK(lambda: None))]
            errors = await asyncio.gather(*children, return_exceptions=True)
        self.assertEqual([error.code for error in errors], ["deadlock"] * 11)

    def test_task_does_not_share_the_lease_of_its_thread(self) -> None:
        async def work() -> None:
            async with LOCK:
                pass

        with LOCK, self.assertRaisesRegex(holdfast.Error, "wait for itself"):
            asyncio.run(work())

    async def test_suspended_generator_shares_its_lease_only_with_its_own_code(self) -> None:
        async def rows() -> AsyncIterator[holdfast.Lease]:
            async with LOCK:
                yield LOCK(holdfast.current_lease)()

        async with contextlib.aclosing(rows()) as suspended:
            await anext(suspended)
            with self.assertRaisesRegex(holdfast.Error, "wait for itself"), LOCK:
                pass
        async with contextlib.asynccontextmanager(rows)() as outer, LOCK as inner:
            self.assertIs(inner, outer)

    async def test_ten_tasks_that_outlast_their_block_take_turns(self) -> None:
        count = 0

        @LOCK
        async def add() -> None:
            nonlocal count
            async with LOCK:
                before = count
            count = await asyncio.sleep(0, before + 1)

        async def add_later() -> None:
            await released.wait()
            await add()

        released = asyncio.Event()
        async with LOCK:
            children = [asyncio.create_task(add_later()) for _ in range(10)]
        released.set()
        await asyncio.gather(*children)
        self.assertEqual(count, 10)
