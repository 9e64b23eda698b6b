"""What a call for a lock may do while blocks of this process hold locks."""

import itertools
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from ._block import Block, InnerBlock, enclosing, holders_of, lingering
from ._clock import now
from ._errors import Error, HeldError
from ._executors import current_work
from ._generators import is_running
from ._hold import PERIOD
from ._session import Loop, running_loop
from ._store import Store
from ._tasks import has_inherited_context, in_foreign_task

if TYPE_CHECKING:
    from ._lease import Lease

MAX_WITHIN = 100
_REENTRY_REMEDY = "; to share the lease, use a block or decorator with reentrant=True"
_THREAD_REMEDY = (
    "; another thread cannot share the lease, so pass the lease to it, or move the outer block into it"
)
_TASK_REMEDY = "; another task cannot share the lease, so pass the lease to it"
_GENERATOR_REMEDY = "; a suspended generator cannot share the lease, so let it yield the lease"
_BACKGROUND_REMEDY = (
    ", or if the block does not await it, start it with "
    "contextvars.Context().run(asyncio.create_task, work())"
)
_STALL_REMEDY = "; a wait would stop the task that holds it, so run each block in a worker thread"


class Permits(NamedTuple):
    """The part of a semaphore that a lease has or wants."""

    number: int
    limit: int


def shareable_lease(store: Store, names: list[str]) -> Lease | None:
    """Return the lease with which a block of this very thread, greenlet or task excludes all others.

    The context does not tell, because child tasks inherit it and run beside each other.
    """
    for block in enclosing():
        lease = block.lease
        if not _owns_lease(block, store) or lease._inherited():
            continue
        exclusive = lease._kind not in ("read", "permit")
        if exclusive and lease.tokens.keys() >= set(names) and block.origin.is_this_task():
            return None if _is_suspended(block) else lease
    return None


def _is_suspended(block: Block) -> bool:
    """While a generator is suspended, its thread may do unrelated work, such as a pool's next job."""
    return block.generator is not None and not is_running(block.generator)


def refuse_to_end_shared(lease: Lease) -> None:
    """Raise an error in an inner block, because the outer one still relies on the lease."""
    if any(isinstance(block, InnerBlock) and block.lease is lease for block in enclosing()):
        raise Error("an enclosing block shares this lease, so an inner block cannot end it", "invalid")


def _owns_lease(block: Block, store: Store) -> bool:
    """Report whether the block has a lease of the store, and will release it."""
    return block.lease._store is store and not isinstance(block, InnerBlock)


def _waiting_blocks(store: Store) -> Iterator[Block]:
    """Yield the enclosing blocks that presumably wait for this code.

    A thread is independent of the block that has started it, unless it works for an event loop.
    """
    for block in enclosing():
        if not _owns_lease(block, store) or not block.lease.remaining():
            continue
        if block.origin.is_this_thread():
            yield block
        elif (block.loop or running_loop()) and not has_inherited_context():
            yield block


def within(store: Store) -> list[str]:
    """Return the IDs of the enclosing holds, from which the agent finds deadlocks."""
    blocks = list(_waiting_blocks(store))
    if lingering and (work := current_work()):
        blocks += [block for block in lingering.copy() if _owns_lease(block, store) and block.runs(work)]
    if not blocks:
        return []
    ids = (hold.id for block in blocks for hold in block.lease._holds)
    return list(itertools.islice(ids, MAX_WITHIN))


def prepare_wait(lease: Lease, name: str, names: list[str], tries_once: bool, loop: Loop) -> None:
    """Raise an error if the wait for name, one of the lease's names, would keep its holders from ending.

    Without a loop, the wait stops the other tasks of this thread.
    """
    if not (holders := holders_of(lease._store, name)):
        return
    kind = HeldError if tries_once else Error
    own = [block for block in _waiting_blocks(lease._store) if block in holders]
    if conflict := _conflict(lease, name, [block.lease for block in own]):
        raise kind(conflict + _remedy(lease, names, own[0]), "deadlock")
    if not loop and not (lease._permits and tries_once):
        if stall := _stall(lease, name, own, holders.difference(own)):
            raise kind(stall, "deadlock")
    if not tries_once:
        _stop_holding_for_this_thread(holders.copy())


def why_blocked(lease: Lease, name: str, overdue_only: bool) -> str | None:
    """Return why the lease cannot get a name, if blocks that have ended are enough to explain that.

    Such a block is overdue once it has kept its lock for a TTL.
    """
    kept: dict[Lease, str] = {}
    for block in lingering.intersection(holders_of(lease._store, name)):
        overdue = now() > block.ended_at + block.lease._holds[0].ttl + PERIOD
        excludes = not (lease._kind == block.lease._kind == "read")
        held = not any(hold.loss() for hold in block.lease._holds if hold.name == name)
        if held and excludes and (overdue or not overdue_only) and (reason := block.why_kept(name)):
            kept[block.lease] = reason
    return min(kept.values()) if _conflict(lease, name, list(kept)) else None


def _stall(lease: Lease, name: str, own: list[Block], others: Iterable[Block]) -> str | None:
    """Return why a plain wait would stop another task that holds the name, or None if it would not."""
    here = [block for block in others if block.origin.is_this_thread()]
    stopped = [block for block in here if block.is_running() and block.lease.remaining()]
    if not stopped:
        return None
    if in_foreign_task():
        only_readers = all(lease._kind == block.lease._kind == "read" for block in stopped)
        if only_readers or not _conflict(lease, name, [block.lease for block in own + stopped]):
            return None
        return f"another task of this thread holds {name!r}{_STALL_REMEDY}"
    # This applies even if permits are free. Event loops could stall each other, and no deadlock would be
    # reported.
    if (loop := running_loop()) and any(block.loop is loop for block in stopped):
        return f"{_waits_for_itself(name)}; in a coroutine, use async with"
    return None


def _stop_holding_for_this_thread(holders: Iterable[Block]) -> None:
    """Keep the holders from waiting for an executor's thread that is about to wait for them."""
    blocks = [block for block in holders if block.loop or block.calls]
    if blocks and (work := current_work()):
        for block in blocks:
            block.record().ignore(work)


def _remedy(lease: Lease, names: list[str], holder: Block) -> str:
    if _is_suspended(holder):
        return _GENERATOR_REMEDY
    if holder.origin.is_this_task():
        return _REENTRY_REMEDY if lease._kind == "mutex" and shareable_lease(lease._store, names) else ""
    if not holder.origin.is_this_thread():
        return _THREAD_REMEDY
    return _TASK_REMEDY if in_foreign_task() else _TASK_REMEDY + _BACKGROUND_REMEDY


def _conflict(lease: Lease, name: str, outer: list[Lease]) -> str | None:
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
