"""The blocks and decorators that run code under a lease."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import dataclasses
import functools
import inspect
import threading
from collections.abc import Callable
from typing import Any, ParamSpec, TypeVar, cast

from ._acquire import Acquisition
from ._errors import Error, LostError
from ._lease import Lease

_P = ParamSpec("_P")
_T = TypeVar("_T")


@dataclasses.dataclass(eq=False)
class _Block:
    lease: Lease
    running: bool = True
    canceled: "asyncio.Task[Any] | None" = None  # the task, once a loss has canceled it


_entered: contextvars.ContextVar[tuple[_Block, ...]] = contextvars.ContextVar("holdfast", default=())


def _running_blocks() -> list[_Block]:
    return [block for block in _entered.get() if block.running]


def current_lease() -> Lease:
    """Return the lease of the innermost block or decorated function."""
    if blocks := _running_blocks():
        return blocks[-1].lease
    raise Error("this code does not run under a lock", "not_held")


class Lock:
    """A lock to use in ``with``, in ``async with`` or as a decorator. Threads and tasks may share it.

    A block that ends after its lease was lost raises LostError. ``async with`` also cancels the block.
    """

    def __init__(self, spec: dict[str, Any]) -> None:
        if not isinstance(spec["name"], str):
            raise TypeError('the name must be a string, as in holdfast.lock("report")')
        for key in ("ttl", "wait", "max_hold"):
            if not isinstance(spec.get(key), int | float | None):
                raise TypeError(f"{key} must be a number of seconds")
        self._spec = spec
        self._blocks: list[_Block] = []

    def __enter__(self) -> Lease:
        return self._begin(_Block(self._prepare().run()))

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        lease = self._leave().lease
        _raise_loss(lease._release(lease._stop(), error), error)

    async def __aenter__(self) -> Lease:
        acquisition, loop, task = self._prepare(), asyncio.get_running_loop(), asyncio.current_task()
        try:
            block = _Block(await _in_thread(acquisition.run))
        except asyncio.CancelledError:
            threading.Thread(target=acquisition.abandon).start()
            raise

        def cancel() -> None:
            if block.running and task and task.cancel():
                block.canceled = task

        def on_loss() -> None:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(cancel)

        block.lease._on_loss = on_loss
        return self._begin(block)

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        block = self._leave()
        if block.canceled and block.canceled.uncancel() == 0 and isinstance(error, asyncio.CancelledError):
            error = None  # Nobody else has canceled the task.
        loss = block.lease._stop()
        _raise_loss(await _in_thread(lambda: block.lease._release(loss, error), daemon=False), error)

    def __call__(self, function: Callable[_P, _T]) -> Callable[_P, _T]:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(_RUNS_LATER)

        async def locked_coroutine(*args: _P.args, **kwargs: _P.kwargs) -> Any:
            async with self:
                return await cast(Any, function(*args, **kwargs))

        def locked(*args: _P.args, **kwargs: _P.kwargs) -> _T:
            with self:
                result = function(*args, **kwargs)
                if inspect.iscoroutine(result):
                    result.close()
                    raise TypeError(_RUNS_LATER)
                return result

        wrapper = locked_coroutine if inspect.iscoroutinefunction(function) else locked
        return cast(Callable[_P, _T], functools.wraps(function)(wrapper))

    def _prepare(self) -> Acquisition:
        name = self._spec["name"]
        if any(block.lease.name == name and block.lease.remaining() for block in _running_blocks()):
            raise Error(f"this code already runs under {name!r}, and would wait for itself", "deadlock")
        return Acquisition(self._spec)

    def _begin(self, block: _Block) -> Lease:
        block.lease.check()  # The event loop may have been blocked since the grant.
        threading.Thread(target=block.lease._keep, name="holdfast", daemon=True).start()
        self._blocks.append(block)
        _entered.set((*_running_blocks(), block))
        return block.lease

    def _leave(self) -> _Block:
        # Some frameworks enter and leave a block in different contexts.
        own = [block for block in _entered.get() if block in self._blocks][-1:] or self._blocks[:]
        if len(own) != 1:
            raise Error("this block was entered in another context; create a lock for each use", "invalid")
        self._blocks.remove(own[0])
        own[0].running = False
        return own[0]


_RUNS_LATER = "the function's body would run after the release; use a with block inside it"


def _raise_loss(loss: LostError | None, error: BaseException | None) -> None:
    """Raise the loss, unless the block is ending with a LostError, a cancellation or an interrupt."""
    succeeded = error is None or isinstance(error, SystemExit) and not error.code
    if loss and (succeeded or isinstance(error, Exception) and not isinstance(error, LostError)):
        if loss.code != "forked" or error is None:  # A child may exit through its parent's block.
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
