"""The blocks and decorators that run code under a lease."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import inspect
import math
import threading
from collections.abc import Callable, Mapping
from typing import Any, ParamSpec, TypeVar, cast

from ._acquire import Acquisition
from ._errors import Error, LostError
from ._lease import Lease

_P = ParamSpec("_P")
_T = TypeVar("_T")

_RUNS_LATER = "the function's body would run after the release; use a with block inside it"

_entered: contextvars.ContextVar[tuple["Lock", ...]] = contextvars.ContextVar("holdfast", default=())
_on_loops: dict["Lock", asyncio.AbstractEventLoop] = {}  # the blocks that an event loop runs


def _running_blocks() -> list["Lock"]:
    return [block for block in _entered.get() if block._running]


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def current_lease() -> Lease:
    """Return the lease of the innermost block or decorated function."""
    if blocks := _running_blocks():
        return blocks[-1]._lease
    raise Error("this code does not run under a lock", "not_held")


class Lock:
    """A lock for one ``with`` or ``async with`` block, or a decorator for any number of calls.

    A block that ends after its lease was lost raises LostError. ``async with`` also cancels the block.
    """

    _lease: Lease

    def __init__(self, spec: dict[str, Any], options: Mapping[str, object]) -> None:
        if not isinstance(spec["name"], str):
            raise TypeError('the name must be a string, as in holdfast.lock("report")')
        for key, value in options.items():
            if key not in ("ttl", "wait", "max_hold"):
                raise TypeError(f"unknown option {key!r}; use ttl, wait or max_hold")
            if value is not None and not (isinstance(value, int | float) and math.isfinite(value)):
                raise TypeError(f"{key} must be a finite number of seconds, or None for the default")
        self._spec = {**spec, **options}
        self._used = threading.Lock()  # With several blocks, __exit__ could not tell which one has ended.
        self._running = False
        self._canceled: asyncio.Task[Any] | None = None  # the block's task, once a loss has canceled it

    def __enter__(self) -> Lease:
        # A plain wait also stops the other tasks of this thread's event loop.
        loop = _running_loop()
        acquisition = self._prepare([block for block, other in _on_loops.copy().items() if other is loop])
        return self._begin(acquisition, acquisition.run())

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        _raise_loss(self._lease._release(self._leave(), error), error)

    async def __aenter__(self) -> Lease:
        acquisition, loop, task = self._prepare([]), asyncio.get_running_loop(), asyncio.current_task()
        try:
            lease = await _in_thread(acquisition.run)
        except asyncio.CancelledError:
            threading.Thread(target=acquisition.abandon).start()
            raise

        def cancel() -> None:
            if self._running and task and task.cancel():
                self._canceled = task

        def on_loss() -> None:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(cancel)

        lease._on_loss = on_loss
        return self._begin(acquisition, lease)

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        loss = self._leave()
        if self._canceled and self._canceled.uncancel() == 0 and isinstance(error, asyncio.CancelledError):
            error = None  # Nobody else has canceled the task.
        _raise_loss(await _in_thread(lambda: self._lease._release(loss, error), daemon=False), error)

    def __call__(self, function: Callable[_P, _T]) -> Callable[_P, _T]:
        inner = inspect.unwrap(function)
        if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
            raise TypeError(_RUNS_LATER)

        async def locked_coroutine(*args: _P.args, **kwargs: _P.kwargs) -> Any:
            async with Lock(self._spec, {}):
                return await cast(Any, function(*args, **kwargs))

        def locked(*args: _P.args, **kwargs: _P.kwargs) -> _T:
            with Lock(self._spec, {}):
                result = function(*args, **kwargs)
                if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
                    raise TypeError(_RUNS_LATER)
                return result

        wrapper = locked_coroutine if inspect.iscoroutinefunction(function) else locked
        return cast(Callable[_P, _T], functools.wraps(function)(wrapper))

    def _prepare(self, stalled: list["Lock"]) -> Acquisition:
        """Check that the wait can end, given the other blocks that cannot go on during it."""
        if not self._used.acquire(blocking=False):
            raise Error('a lock serves one block; write "with holdfast.lock(name):" each time', "invalid")
        name = self._spec["name"]
        if any(b._lease.name == name and b._lease.remaining() for b in _running_blocks() + stalled):
            remedy = "; in a coroutine, use async with" if stalled else ""
            raise Error(
                f"this code already runs under {name!r}, and would wait for itself{remedy}", "deadlock"
            )
        return Acquisition(self._spec)

    def _begin(self, acquisition: Acquisition, lease: Lease) -> Lease:
        self._lease = lease
        try:
            lease.check()  # The event loop may have been blocked since the grant.
            self._running = True
            _entered.set((*_running_blocks(), self))
            if loop := _running_loop():
                _on_loops[self] = loop
            threading.Thread(target=lease._keep, name="holdfast", daemon=True).start()
        except BaseException:  # After an interrupt, nothing would call __exit__.
            self._leave()
            acquisition.abandon()
            raise
        return lease

    def _leave(self) -> LostError | None:
        loss = self._lease._stop()
        self._running = False
        _on_loops.pop(self, None)
        return loss


def _raise_loss(loss: LostError | None, error: BaseException | None) -> None:
    """Raise the loss, unless the block is ending with a LostError, a cancellation or an interrupt."""
    if loss is None or isinstance(error, LostError):
        return
    if isinstance(error, SystemExit):
        if not error.code and loss.code != "forked":  # A child may exit through its parent's block.
            raise loss
    elif error is None or isinstance(error, Exception):
        raise loss


async def _in_thread(function: Callable[[], _T], daemon: bool = True) -> _T:
    """Like asyncio.to_thread, whose few threads could all be waiting for the lock that is to be released."""
    future: concurrent.futures.Future[_T] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(function())
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=run, name="holdfast", daemon=daemon).start()
    return await asyncio.wrap_future(future)
