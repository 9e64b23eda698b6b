"""What the client reads from the call stack and from Python's private state, where no other test shows it."""

import contextlib
import contextvars
import sys
import threading
from collections.abc import AsyncIterator, Iterator
from types import FrameType

from test_interrupts import Alarm
from test_nested import WithAStore

import holdfast
from holdfast import _statement

LOCK = holdfast.lock("k", reentrant=True)


def interrupt_call_of(name: str) -> None:
    def profile(frame: FrameType, event: str, _: object) -> None:
        if event == "call" and frame.f_code.co_name == name:
            raise Alarm

    sys.setprofile(profile)


class Frames(WithAStore):
    async def test_thread_that_inherits_the_context_of_a_task_is_not_nested(self) -> None:
        codes = []

        def attempt() -> None:
            try:
                holdfast.lock("k", wait=0).acquire()
            except holdfast.Error as error:
                codes.append(error.code)

        async with LOCK:
            thread = threading.Thread(target=attempt, context=contextvars.copy_context())
            thread.start()
            thread.join()
        self.assertEqual(codes, ["held"])

    def test_block_of_an_exit_stack_belongs_to_its_generator(self) -> None:
        def rows() -> Iterator[None]:
            with contextlib.ExitStack() as stack:
                stack.enter_context(LOCK)
                yield

        with contextlib.closing(rows()) as suspended:
            next(suspended)
            with self.assertRaisesRegex(holdfast.Error, "suspended generator"), LOCK:
                pass

    async def test_block_of_an_asynchronous_exit_stack_belongs_to_its_generator(self) -> None:
        async def rows() -> AsyncIterator[None]:
            async with contextlib.AsyncExitStack() as stack:
                await stack.enter_async_context(LOCK)
                yield

        async with contextlib.aclosing(rows()) as suspended:
            await anext(suspended)
            with self.assertRaisesRegex(holdfast.Error, "suspended generator"), LOCK:
                pass

    def test_call_of_exit_ends_the_block_of_its_own_frame(self) -> None:
        lock = holdfast.semaphore("k", 2)

        def hold() -> Iterator[holdfast.Lease]:
            yield lock.__enter__()
            lock.__exit__(None, None, None)

        first, second = hold(), hold()
        leases = next(first), next(second)
        next(first, None)
        self.assertEqual([lease.ended.is_set() for lease in leases], [True, False])
        next(second, None)

    async def test_call_of_aexit_ends_the_block_of_its_own_frame(self) -> None:
        lock = holdfast.semaphore("k", 2)

        async def hold() -> AsyncIterator[holdfast.Lease]:
            yield await lock.__aenter__()
            await lock.__aexit__(None, None, None)

        first, second = hold(), hold()
        leases = await anext(first), await anext(second)
        await anext(first, None)
        self.assertEqual([lease.ended.is_set() for lease in leases], [True, False])
        await anext(second, None)

    def test_block_on_a_lease_ends_although_its_exit_is_skipped(self) -> None:
        with self.assertRaises(Alarm):
            with LOCK.acquire():
                interrupt_call_of("__exit__")
        self.assertRaisesRegex(holdfast.Error, "not run under a lock", holdfast.current_lease)

    async def test_asynchronous_block_on_a_lease_ends_although_its_exit_is_skipped(self) -> None:
        with self.assertRaises(Alarm):
            async with await LOCK.acquire_async():
                interrupt_call_of("_begin_awaited")
        self.assertRaisesRegex(holdfast.Error, "not run under a lock", holdfast.current_lease)

    async def test_await_that_begins_a_block_is_told_from_another(self) -> None:
        async with await LOCK.acquire_async() as lease:
            self.assertTrue(_statement.result_begins_with(*lease._call_site))
        lease = await LOCK.acquire_async()
        await lease.release_async()
        self.assertFalse(_statement.result_begins_with(*lease._call_site))

    def test_python_has_each_instruction_that_may_precede_a_block(self) -> None:
        self.assertEqual(len(_statement._PASSING_ON), 7)
