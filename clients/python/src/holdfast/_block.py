"""The blocks that enclose the calling code."""

import _thread
import asyncio
import contextlib
import contextvars
import functools
import itertools
import sys
import threading
import weakref
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

from ._errors import Error, HeldError, LostError
from ._fence import fencing_tasks
from ._fork import at_fork
from ._generators import is_running
from ._green import child_greenlet
from ._session import Loop, post, running_loop
from ._store import Store
from ._threads import locking

if TYPE_CHECKING:
    from ._lease import Lease

MAX_WITHIN = 100
_FENCE_GRACE = 5  # for how many seconds a running fence delays the cancellation of a lost block
_REENTRY_REMEDY = "; to share the lease, use a block or decorator with reentrant=True"
_BACKGROUND_REMEDY = (
    "; start a task that the block does not await with contextvars.Context().run(asyncio.create_task, work())"
)

_innermost: contextvars.ContextVar["Block | None"] = contextvars.ContextVar("holdfast", default=None)
_probe: contextvars.ContextVar[object] = contextvars.ContextVar("holdfast probe")
_holders: dict[tuple[Store, str], set["Block"]] = {}
_mutex = _thread.RLock()  # guards _holders


def _after_fork() -> None:
    global _mutex
    _mutex = _thread.RLock()


at_fork(_after_fork)


class Permits(NamedTuple):
    """The part of a semaphore that a lease has or wants."""

    number: int
    limit: int


class Block:
    """Code that runs under a lease."""

    def __init__(self, lease: "Lease") -> None:
        self.lease, self.running = lease, False
        self.outer: Block | None = None
        self.thread, self.loop = threading.get_ident(), running_loop()
        self.task = _current_task(self.loop)
        self.generator: int | None = None  # see owning_generator
        self._canceled: asyncio.Task[Any] | None = None  # the block's task, once a loss has canceled it
        self._spared: asyncio.Task[Any] | None = None  # the same, once a fence has delayed that
        self._keys: list[tuple[Store, str]] = []

    def enter(self, loop: Loop) -> None:
        """Begin the block, or raise LostError. With a loop, a later loss cancels the current task."""
        if loop:
            cancel = functools.partial(self._cancel, asyncio.current_task())
            self.lease._ended.on_loss = lambda: post(loop, cancel)
        self.lease.check()
        self._keys = [(self.lease._store, hold.name) for hold in self.lease._holds]
        self.outer = next(enclosing(), None)
        self.running = True
        _innermost.set(self)
        with locking(_mutex):
            for key in self._keys:
                _holders.setdefault(key, set()).add(self)

    def _cancel(self, task: "asyncio.Task[Any] | None", patient: bool = True) -> None:
        if task and patient and task in fencing_tasks:  # The fence can tell whether the token is stale too.
            self._spared = task
            task.get_loop().call_later(_FENCE_GRACE, self._cancel, task, False)
        elif self.running and not self._canceled and task and task.cancel():
            self._canceled = task

    async def exit(self, error: BaseException | None, loop: Loop) -> None:
        """End the block, which has raised error, and release its lease."""
        loss = self.lease._stop()
        self._leave()
        if self._canceled and _uncancel(self._canceled) == 0 and isinstance(error, asyncio.CancelledError):
            error = None  # Nobody else has canceled the task.
        _raise_loss(await self.lease._release(loss, error, loop), error)

    def discard(self, loop: Loop) -> None:
        """End a block whose code has not run."""
        try:
            self.lease._abandon(loop)
        finally:
            self._leave()

    def _leave(self) -> None:
        self.lease._ended.on_loss = lambda: None
        self.running, self.loop = False, None
        with locking(_mutex):
            for key in self._keys:
                _holders.get(key, set()).discard(self)
                if not _holders.get(key):
                    _holders.pop(key, None)


class InnerBlock(Block):
    """A reentrant block. It shares the lease of an enclosing block, which alone releases it."""

    def enter(self, loop: Loop) -> None:
        self.lease.check()
        self.outer = next(enclosing(), None)
        self.running = True
        _innermost.set(self)

    async def exit(self, error: BaseException | None, loop: Loop) -> None:
        self.discard(loop)
        _raise_loss(self.lease._loss(), error)

    def discard(self, loop: Loop) -> None:
        self.running, self.loop = False, None


def _current_task(loop: Loop) -> "weakref.ref[Any] | None":
    """Return the task, event loop or greenlet that runs this code, or None if the thread itself does.

    The reference is weak, because the collection of an abandoned greenlet ends its blocks.
    """
    if loop:
        return weakref.ref(asyncio.current_task(loop) or loop)
    task = _trio_task() if "trio" in sys.modules else None
    if task is None:
        task = child_greenlet()
    return None if task is None else weakref.ref(task)


def _trio_task() -> Any:
    try:
        return sys.modules["trio"].lowlevel.current_task()
    except (AttributeError, RuntimeError):  # The module is being imported, or does not run this code.
        return None


def shareable_lease(store: Store, names: list[str]) -> "Lease | None":
    """Return the lease with which a block of this very thread, greenlet or task excludes all others.

    The context does not tell, because child tasks inherit it and run beside each other.
    """
    caller = threading.get_ident(), _current_task(running_loop())
    for block in enclosing():
        if not _owns_lease(block, store):
            continue
        lease = block.lease
        same_caller = (block.thread, block.task) == caller and not lease._inherited()
        exclusive = lease._kind not in ("read", "permit")
        if same_caller and exclusive and lease.tokens.keys() >= set(names):
            # While a generator is suspended, its thread may do unrelated work, such as a pool's next job.
            suspended = block.generator is not None and not is_running(block.generator)
            return None if suspended else lease
    return None


def refuse_to_end_shared(lease: "Lease") -> None:
    """Raise an error in an inner block, because the outer one still relies on the lease."""
    if any(isinstance(block, InnerBlock) and block.lease is lease for block in enclosing()):
        raise Error("an enclosing block shares this lease, so an inner block cannot end it", "invalid")


def _uncancel(task: "asyncio.Task[Any]") -> int:
    return task.uncancel() if hasattr(task, "uncancel") else 0  # Python 3.10 does not count cancellations.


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
        if block.running:
            yield (inner := block)
        elif inner:  # Blocks may end in any order, and the chain must not grow.
            inner.outer = block.outer
        block = block.outer


def _owns_lease(block: Block, store: Store) -> bool:
    """Report whether the block has a lease of the store, and will release it."""
    return block.lease._store is store and not isinstance(block, InnerBlock)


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


def _inherited_context() -> bool:
    """Report whether this is the context that a thread gets from its creator since Python 3.14."""
    if (context := getattr(threading.current_thread(), "_context", None)) is None:
        return False
    _probe.set(mark := object())
    return context.get(_probe) is mark


def _waiting_blocks(store: Store) -> Iterator[Block]:
    """Yield the enclosing blocks that presumably wait for this code.

    A thread is independent of the block that has started it, unless it works for an event loop.
    """
    thread = threading.get_ident()
    for block in enclosing():
        if _owns_lease(block, store) and block.lease.remaining():
            if block.thread == thread or (block.loop or running_loop()) and not _inherited_context():
                yield block


def within(store: Store) -> list[str]:
    """Return the IDs of the enclosing holds, from which the agent finds deadlocks."""
    ids = (hold.id for block in _waiting_blocks(store) for hold in block.lease._holds)
    return list(itertools.islice(ids, MAX_WITHIN))


def refuse_nested(lease: "Lease", name: str, names: list[str], tries_once: bool, stalled: Loop) -> None:
    """Raise an error if the wait for name, one of the lease's names, would keep its holders from ending.

    stalled is an event loop that cannot run during the wait.
    """
    if not (holders := _holders.get((lease._store, name))):
        return
    kind = HeldError if tries_once else Error
    own = [block for block in _waiting_blocks(lease._store) if block in holders]
    if conflict := _conflict(lease, name, [block.lease for block in own]):
        could_share = lease._kind == "mutex" and shareable_lease(lease._store, names)
        raise kind(conflict + (_REENTRY_REMEDY if could_share else "") + _BACKGROUND_REMEDY, "deadlock")
    if not stalled or (lease._permits and tries_once):
        return
    # Free permits are no excuse. Event loops could stall each other, and no deadlock would be reported.
    if any(block.loop is stalled and block.lease.remaining() for block in holders.difference(own)):
        raise kind(f"{_waits_for_itself(name)}; in a coroutine, use async with", "deadlock")


def _conflict(lease: "Lease", name: str, outer: list["Lease"]) -> str | None:
    """Return why the lease cannot get a name while the outer leases hold it, or None if it can."""
    if not outer:
        return None
    wanted, held = lease._permits, [each._permits for each in outer if each._permits]
    if not wanted or not held:
        return _waits_for_itself(name)
    taken = sum(each.number for each in held if each.limit == wanted.limit)  # The store reports a mismatch.
    if not taken or taken + wanted.number <= wanted.limit:
        return None
    return (
        f"this code already runs under {taken} of the {wanted.limit} permits of {name!r}, and would wait "
        f"for itself to get {wanted.number} more; ask for all of them in one call, or raise the limit"
    )


def _waits_for_itself(name: str) -> str:
    return f"this code already runs under {name!r}, and would wait for itself"
