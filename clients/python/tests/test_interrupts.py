"""An exception from a signal handler, at each point of a block at which Python can run one."""

import _thread
import asyncio
import contextlib
import functools
import gc
import itertools
import signal
import subprocess
import sys
import tempfile
import traceback
import unittest
import warnings
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any
from unittest import mock

import holdfast
import holdfast.testing

LIMIT = 20
TTL = 3600  # Only a release can free a lock in time.
_numbers = itertools.count()


class Alarm(Exception):
    pass


def interrupt_at(point: int) -> list[str]:
    """Raise Alarm when a function starts or a call returns for the point-th time. The result says where."""
    events, where = itertools.count(), []

    def profile(frame: FrameType, event: str, function: Any) -> None:
        if event not in ("call", "c_return") or not frame.f_globals["__name__"].startswith("holdfast"):
            return
        if event == "c_return" and function.__name__ == "__enter__":
            return  # A with statement runs no signal handler there; see NativeEnter.
        if next(events) == point:
            stack = itertools.islice(traceback.walk_stack(frame), 5)
            where.extend([event, *(f"{each.f_code.co_name}:{line}" for each, line in stack)])
            raise Alarm

    sys.setprofile(profile)
    return where


def interrupt_exit() -> None:
    """Raise Alarm at the first instruction of the next __exit__."""

    def profile(frame: FrameType, event: str, _: object) -> None:
        if event == "call" and frame.f_code.co_name == "__exit__":
            raise Alarm

    sys.setprofile(profile)


def wake_renewer() -> None:
    """Save the second until its next step."""
    holdfast._store.stand_ins[-1].session.renewer._alarm.ring()


def run_to_end(coroutine: Any) -> None:
    """Like asyncio.run, but interrupt only the task, and not the callbacks of its loop."""

    class Steps:
        def __await__(self) -> Iterator[Any]:
            with contextlib.suppress(StopIteration):
                while True:
                    sys.setprofile(profile)
                    try:
                        future = coroutine.send(None)
                    finally:
                        sys.setprofile(None)
                    yield future

    async def main() -> None:
        await Steps()

    profile = sys.getprofile()
    sys.setprofile(None)
    asyncio.run(main())


class Case(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(holdfast.testing.store(max_wait=LIMIT))
        stack.enter_context(mock.patch("sys.unraisablehook", lambda _: None))  # of an Alarm in a finalizer
        stack.enter_context(warnings.catch_warnings())
        warnings.filterwarnings("ignore", "coroutine .* was never awaited")
        warnings.filterwarnings("ignore", "unclosed <socket")
        stack.callback(sys.setprofile, None)


class EachPoint(Case):
    def check(self, block: Callable[[str], object], in_handler: bool = True) -> None:
        """With in_handler, take the lock again while the traceback exists."""
        block("warm")
        for point in itertools.count():
            name = f"lock {next(_numbers)}"
            where = interrupt_at(point)
            try:
                block(name)
            except Alarm:
                if in_handler:
                    self.assert_soon_free(name, where)
            finally:
                sys.setprofile(None)
            if not where:
                break
            if not in_handler:
                wake_renewer()
                self.assert_soon_free(name, where)
        self.assertGreater(point, 100)
        holdfast._caller.flush()
        self.assertEqual(holdfast._caller._unsent, {})  # The exit would wait for these.

    def assert_soon_free(self, name: str, where: list[str]) -> None:
        try:
            with holdfast.lock(name, reentrant=True) as lease:
                self.assertLess(lease.remaining(), 100, where)  # It is not the old lease.
        except holdfast.Error as error:
            self.fail(f"after an interrupt at {where}: {error}")

    def test_with(self) -> None:
        def block(name: str) -> None:
            with holdfast.lock(name, ttl=TTL):
                pass

        self.check(block)

    def test_async_with(self) -> None:
        async def block(name: str) -> None:
            async with holdfast.lock(name, ttl=TTL):
                pass

        self.check(lambda name: run_to_end(block(name)))

    def test_with_on_a_lease(self) -> None:
        def block(name: str) -> None:
            with holdfast.lock(name, ttl=TTL).acquire():
                pass

        self.check(block, in_handler=False)


class NativeEnter(unittest.TestCase):
    def test_signal_during_it_does_not_skip_the_exit(self) -> None:
        """The client's mutexes rely on this."""

        class Manager:
            __enter__ = staticmethod(functools.partial(_thread.interrupt_main, signal.SIGINT))
            __exit__ = mock.Mock(return_value=False)

        self.addCleanup(
            signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, mock.Mock(side_effect=Alarm))
        )
        with self.assertRaises(Alarm), Manager():
            gc.isenabled()  # Any call runs the handler.
        Manager.__exit__.assert_called_once()


class SkippedExit(Case):
    def test_lock_is_freed_although_the_traceback_stays_and_no_call_follows(self) -> None:
        def skip_exit() -> Alarm | None:
            try:
                with holdfast.lock("k", ttl=TTL):
                    interrupt_exit()
            except Alarm as alarm:
                return alarm
            return None

        kept = skip_exit()
        released = holdfast._threads.Latch()
        self.addCleanup(holdfast.on_event(lambda event: released.open()))
        wake_renewer()
        self.assertTrue(not holdfast.holders("k") or released.wait(LIMIT))
        self.assertEqual((type(kept), holdfast.holders("k")), (Alarm, []))

    def test_outer_block_of_the_same_object_keeps_and_then_frees_the_lock(self) -> None:
        lock = holdfast.lock("k", ttl=TTL, reentrant=True)
        with lock as lease:
            with self.assertRaises(Alarm):
                with lock:
                    interrupt_exit()
            self.assertIs(holdfast.current_lease(), lease)
            lease.check()
        self.assertEqual(holdfast.holders("k"), [])

    def test_run_counts_as_interrupted(self) -> None:
        job = holdfast.once("job", 3600, attempts=2, ttl=TTL)
        with self.assertRaises(Alarm):
            with job:
                interrupt_exit()
        with job as lease:
            self.assertEqual(lease.attempt, 2)

    def test_exit_of_the_program_releases_the_lock(self) -> None:
        program = f"""if True:
            import sys
            sys.path[:] = {sys.path!r}
            import holdfast, test_interrupts
            with holdfast.connect(sys.argv[1]).lock("k"):
                holdfast.on_event(lambda event: print(event.type))
                test_interrupts.interrupt_exit()
        """
        with tempfile.TemporaryDirectory() as folder:
            command = [sys.executable, "-c", program, f"sqlite:{folder}/locks"]
            result = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual(result.stdout, "released\n", result.stderr)


class RunningBlocks(Case):
    def assert_held(self) -> None:
        holdfast._statement.end_interrupted()
        holdfast._errands.await_errands()
        self.assertEqual(len(holdfast.holders("k")), 1)

    def test_dropped_look_up_of_exit_ends_nothing(self) -> None:
        lock = holdfast.lock("k")
        method = lock.__exit__
        lock.__enter__()
        del method
        self.assert_held()
        lock.__exit__(None, None, None)

    def test_dropped_exit_stack_keeps_its_lock(self) -> None:
        contextlib.ExitStack().enter_context(lock := holdfast.lock("k"))
        self.assert_held()
        lock.__exit__(None, None, None)

    def test_collected_generator_cleans_up_under_its_lock(self) -> None:
        checked = []

        def rows(cycle: list[object]) -> Iterator[None]:
            with holdfast.lock("k"):
                try:
                    yield
                finally:
                    checked.append(self.assert_held())

        cycle: list[Any] = []
        cycle.append(rows(cycle))
        next(cycle[0])
        del cycle
        gc.collect()
        self.assertEqual((len(checked), holdfast.holders("k")), (1, []))

    def test_block_can_leave_its_lock_and_enter_it_again(self) -> None:
        with (lock := holdfast.lock("k")):
            lock.__exit__(None, None, None)
            self.assertEqual(holdfast.holders("k"), [])
            lock.__enter__()
            self.assert_held()
        self.assertEqual(holdfast.holders("k"), [])
