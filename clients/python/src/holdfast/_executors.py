"""Finds the calls in an executor that go on after their block has stopped waiting for them.

Neither the function nor the executor nor the future is wrapped, so the program sees no difference.
"""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import sys
import weakref
from collections.abc import Callable, Iterable
from types import FrameType
from typing import Any, NamedTuple, cast

from ._green import Job

Work = concurrent.futures.Future[Any]
"""The executor's own future. Unlike the loop's, it is done only when the function has returned."""


class _Call(NamedTuple):
    wait: asyncio.Future[Any]
    function: object


class ExecutorCalls:
    """The unfinished calls of one block. Any thread may use it."""

    def __init__(self) -> None:
        self._calls: dict[Work, _Call] = {}
        self._awaited: set[Work] = set()
        self._ignored: weakref.WeakSet[Work] = weakref.WeakSet()
        self._then: list[Job] = []  # The one thread that pops this item runs it.

    def __contains__(self, work: Work | None) -> bool:
        return work in self._calls

    def add(self, work: Work, wait: asyncio.Future[Any], function: object) -> None:
        self._calls[work] = _Call(wait, function)
        work.add_done_callback(self._forget)
        if work in self._ignored:
            self._forget(work)

    def ignore(self, work: Work) -> None:
        """Never wait for a call. Its thread may say so before add is called."""
        self._ignored.add(work)
        self._forget(work)

    def _forget(self, work: Work) -> None:
        self._calls.pop(work, None)
        self._awaited.discard(work)
        if not self._awaited and self._then:
            self._run_then()

    def abandoned(self, failed: bool) -> list[Work]:
        """Return the calls that go on although their waits were canceled, or all if the block has failed.

        gather, for example, raises the error of one call, and does not cancel the others.
        """
        running = [(work, call.wait) for work, call in self._calls.copy().items() if not work.done()]
        return [work for work, wait in running if failed or wait.cancelled()]

    def awaited_function(self) -> str | None:
        """Return the name of the oldest function that after_abandoned still waits for."""
        calls = self._calls.copy().items()
        return next((_name_of(call.function) for work, call in calls if work in self._awaited), None)

    def after_abandoned(self, failed: bool, job: Job) -> None:
        """Run job once those calls have returned, on the thread that notices it."""
        self._awaited = set(self.abandoned(failed))
        self._then = [job]
        for work in self._awaited.copy():
            if work not in self:  # It has returned meanwhile.
                self._awaited.discard(work)
        if not self._awaited:
            self._run_then()

    def _run_then(self) -> None:
        try:
            job = self._then.pop()
        except IndexError:
            return
        job()


def observe(loop: asyncio.AbstractEventLoop, records: Callable[[], Iterable[ExecutorCalls]]) -> None:
    """Add each later call of the loop's run_in_executor to its caller's records, if the loop allows that."""
    if type(loop.run_in_executor) is not _Observer:
        with contextlib.suppress(AttributeError, TypeError):
            vars(loop)["run_in_executor"] = _Observer(loop, records)


class _Observer:
    def __init__(
        self, loop: asyncio.AbstractEventLoop, records: Callable[[], Iterable[ExecutorCalls]]
    ) -> None:
        self._loop = weakref.ref(loop)  # A cycle would delay the end of a loop that the program drops.
        self._replaced = vars(loop).get("run_in_executor")
        self._records = records

    def _original(self) -> Any:
        loop: Any = self._loop()
        return self._replaced or type(loop).run_in_executor.__get__(loop)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._original(), name)  # The program may have put a mock there.

    def __call__(self, *arguments: Any, **options: Any) -> Any:
        wait = self._original()(*arguments, **options)
        caller = sys._getframe().f_back
        if caller and caller.f_globals is vars(asyncio.base_events):
            return wait  # The loop's own calls, such as the look-up of a host, change no data.
        function = arguments[1] if len(arguments) > 1 else options.get("func")
        for record in self._records():
            if work := _work_behind(wait):
                record.add(work, wait, function)
        return wait


def _name_of(function: object) -> str:
    """Return no repr, which could show secret arguments. to_thread passes partial(context.run, function)."""
    while isinstance(function, functools.partial):
        in_context = isinstance(getattr(function.func, "__self__", None), contextvars.Context)
        function = function.args[0] if in_context and function.args else function.func
    return getattr(function, "__qualname__", type(function).__qualname__)


def _work_behind(wait: object) -> Work | None:
    """Find the future to which asyncio.wrap_future passes on a cancellation."""
    for callback, _ in getattr(wait, "_callbacks", None) or ():
        for cell in getattr(callback, "__closure__", None) or ():
            with contextlib.suppress(ValueError):  # The cell is empty.
                if isinstance(work := cell.cell_contents, concurrent.futures.Future):
                    return work
    return None


def current_work() -> Work | None:
    """Return the call that this thread runs for a ThreadPoolExecutor."""
    frame: FrameType | None = sys._getframe(1)
    while frame:
        if frame.f_globals.get("__name__") == "concurrent.futures.thread":
            if work := getattr(frame.f_locals.get("self"), "future", None):
                return cast(Work, work)
        frame = frame.f_back
    return None
