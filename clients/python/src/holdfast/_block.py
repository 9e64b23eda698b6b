"""The blocks that enclose the calling code."""

import asyncio
import contextlib
import contextvars
import functools
import math
from collections.abc import Iterator
from types import FrameType
from typing import TYPE_CHECKING, Any

from ._clock import now
from ._errands import run_errand
from ._errors import LostError
from ._executors import ExecutorCalls, Work, observe
from ._fence import fencing_tasks
from ._fork import at_fork
from ._generators import owning_generator
from ._report import log
from ._session import Loop, post, running_loop
from ._statement import Statement
from ._store import Store
from ._tasks import Origin
from ._threads import Mutex, locking

if TYPE_CHECKING:
    from ._lease import Lease

_FENCE_GRACE = 5  # for how many seconds a running fence delays the cancellation of a lost block
_WARN_AFTER = 1  # seconds for which a lock may outlast its block in silence
_KEPT = (
    "the block for %r has ended, but keeps its lock until %s returns in an executor; "
    "give that function a timeout of its own"
)

_innermost: contextvars.ContextVar[Block | None] = contextvars.ContextVar("holdfast", default=None)
_holders: dict[tuple[Store, str], set[Block]] = {}
_mutex = Mutex()  # guards _holders
_NO_BLOCKS: frozenset[Block] = frozenset()

lingering: set[Block] = set()
"""The blocks that have ended, and whose leases are not yet released."""


def _after_fork() -> None:
    global _mutex
    _mutex = Mutex()
    lingering.clear()


at_fork(_after_fork)


class Interrupt(BaseException):
    """Stands for the unknown exception that has kept a block's __exit__ from running."""


class Block:
    """Code that runs under a lease. statement is None if the program calls __enter__ itself."""

    calls: ExecutorCalls | None = None  # see record
    ended_at = math.inf  # set only if the release does not follow at once

    def __init__(self, lease: Lease, statement: Statement | None) -> None:
        self.lease, self.statement, self.running = lease, statement, False
        self.outer: Block | None = None
        self.loop = running_loop()
        self.origin = Origin(self.loop)
        self.generator: int | None = None  # see owning_generator
        self._canceled: asyncio.Task[Any] | None = None  # the block's task, once a loss has canceled it
        self._spared: asyncio.Task[Any] | None = None  # the same, once a fence has delayed that
        self._keys: list[tuple[Store, str]] = []

    def enter(self, frame: FrameType, loop: Loop) -> None:
        """Begin the block for frame, or raise LostError. With a loop, a later loss cancels the task."""
        if loop:
            cancel = functools.partial(self._cancel, asyncio.current_task())
            self.lease._ended.on_loss = lambda: post(loop, cancel)
        self.generator = owning_generator(frame)
        self._begin()
        self._keys = [(self.lease._store, hold.name) for hold in self.lease._holds]
        with locking(_mutex):
            for key in self._keys:
                _holders.setdefault(key, set()).add(self)

    def _begin(self) -> None:
        self.lease.check()
        if self.loop:
            observe(self.loop, _enclosing_calls)
        if self.statement:
            self.statement.block = self
            self.statement.watch(self._end_unseen)
        self.outer = next(enclosing(), None)
        self.running = True
        _innermost.set(self)

    def is_running(self) -> bool:
        """Report whether the block has not ended. End it if an interrupt has skipped its exit."""
        if self.running and (statement := self.statement) and statement.is_over():
            self._end_unseen()
        return self.running

    def record(self) -> ExecutorCalls:
        """Return calls. Any thread may be the first to need them."""
        calls: ExecutorCalls = self.calls or vars(self).setdefault("calls", ExecutorCalls())
        return calls

    def runs(self, work: Work) -> bool:
        return self.calls is not None and work in self.calls

    def _cancel(self, task: asyncio.Task[Any] | None, patient: bool = True) -> None:
        if task and patient and task in fencing_tasks:  # The fence can tell whether the token is stale too.
            self._spared = task
            task.get_loop().call_later(_FENCE_GRACE, self._cancel, task, False)
        elif self.is_running() and not self._canceled and task and task.cancel():
            self._canceled = task

    async def exit(self, error: BaseException | None, loop: Loop) -> None:
        """End the block, which has raised error, and release its lease."""
        if self._canceled and self._canceled.uncancel() == 0 and isinstance(error, asyncio.CancelledError):
            error = None  # Nobody else has canceled the task.
        if self.calls and self.calls.abandoned(error is not None) and self.lease._open:
            loss = self.lease._loss()
            self.end_in_background(error)
        else:
            loss = self.lease._stop()
            self._leave()
            self._unlist()
            loss = await self.lease._release(loss, error, loop)
        _raise_loss(loss, error)

    def finish_exit(self, error: BaseException | None) -> None:
        """Do what is left of an exit that has raised an exception, which may be an interrupt."""
        if self.running or (self.lease._is_unreleased() and self not in lingering):
            self.end_in_background(error)

    def _end_unseen(self) -> None:
        self.end_in_background(Interrupt())

    def end_in_background(self, error: BaseException | None) -> None:
        """End the block, and release its lease once the calls that it has abandoned have returned."""

        def release() -> None:
            try:
                self.lease._finish_release(error)
            finally:
                self._unlist()
                lingering.discard(self)

        self.lease._end_for_program()
        lingering.add(self)
        self.ended_at = now()
        self.record().after_abandoned(error is not None, lambda: run_errand(release))
        for hold in self.lease._holds:
            hold.reminder = self.ended_at + _WARN_AFTER, functools.partial(self._warn, hold.name)
        self._leave()

    def why_kept(self, name: str) -> str | None:
        """Return which function keeps the lock of a block that has ended, if one does."""
        function = self.calls.awaited_function() if self.calls else None
        return function and _KEPT % (name, function)

    def _warn(self, name: str) -> None:
        if reason := self.why_kept(name):
            log.warning("%s", reason)

    def discard(self, loop: Loop) -> None:
        """End a block whose code has not run."""
        try:
            self.lease._abandon(loop)
        finally:
            self._leave()
            self._unlist()

    def _leave(self) -> None:
        self.lease._ended.on_loss = lambda: None
        self._stop_running()

    def _stop_running(self) -> None:
        self.running, self.loop = False, None
        if statement := self.statement:
            statement.close()
            self.statement = None

    def _unlist(self) -> None:
        with locking(_mutex):
            for key in self._keys:
                if (blocks := _holders.get(key)) is not None:
                    blocks.discard(self)
                    if not blocks:
                        del _holders[key]


class InnerBlock(Block):
    """A reentrant block. It shares the lease of an enclosing block, which alone releases it."""

    def enter(self, frame: FrameType, loop: Loop) -> None:
        self._begin()

    async def exit(self, error: BaseException | None, loop: Loop) -> None:
        self._stop_running()
        _raise_loss(self.lease._loss(), error)

    def end_in_background(self, error: BaseException | None) -> None:
        self._stop_running()

    def discard(self, loop: Loop) -> None:
        self._stop_running()


def _raise_loss(loss: LostError | None, error: BaseException | None) -> None:
    """Raise the loss, unless the block is ending with a LostError, a cancellation or an interrupt."""
    if loss is None or isinstance(error, LostError):
        return
    if isinstance(error, SystemExit):
        if not error.code and loss.code != "forked":  # A child may exit through its parent's block.
            raise loss
    elif error is None or isinstance(error, Exception):
        raise loss


def enclosing() -> Iterator[Block]:
    """Yield the running blocks of this context, from the inside."""
    block, inner = _innermost.get(), None
    while block:
        if block.running and block.is_running():
            yield (inner := block)
        elif inner:  # Blocks may end in any order, and the chain must not grow.
            inner.outer = block.outer
        block = block.outer


def holders_of(store: Store, name: str) -> set[Block] | frozenset[Block]:
    """Return the blocks of this process that hold a name. Other threads may change the result."""
    return _holders.get((store, name), _NO_BLOCKS)


def _enclosing_calls() -> Iterator[ExecutorCalls]:
    for block in enclosing():
        if not isinstance(block, InnerBlock):
            yield block.record()


@contextlib.contextmanager
def cancellation_deferred() -> Iterator[None]:
    """Let a loss cancel the current task only after this, or after the grace of a fence."""
    task = asyncio.current_task()
    fencing_tasks.add(task)
    try:
        yield
    finally:
        fencing_tasks.discard(task)
        for block in enclosing():
            if task and block._spared is task:
                task.get_loop().call_soon(block._cancel, task, False)
