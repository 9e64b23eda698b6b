"""The blocks, decorators and calls that acquire a lease."""

import asyncio
import functools
import inspect
import math
import re
import sys
from collections.abc import Callable, Collection, Mapping
from types import FrameType
from typing import Any, NoReturn, Unpack, cast

from ._acquire import acquire
from ._arguments import (
    LEASE_OPTIONS,
    NAME_NEEDED,
    OPTIONS,
    LeaseOptions,
    Options,
    check_options,
    check_spec,
    sorted_names,
)
from ._block import Block, InnerBlock, enclosing
from ._clock import now
from ._errors import Error, HeldError, shorten
from ._escape import refuse_stream
from ._lease import Lease
from ._nested import Permits, prepare_wait, shareable_lease, within
from ._own import LONG_WAIT, own_holds, remember
from ._session import Loop, complete
from ._statement import Statement, claim, watched_exit
from ._store import Store

Name = str | Callable[..., str]
"""A name, or for a decorator, a function that gets the arguments of each call and returns its name."""
Names = str | Collection[str] | Callable[..., str | Collection[str]]

_RUNS_LATER = (
    "the function's body would run after the release; put a with block around the code that consumes it"
)


class Lock:
    """A lock for ``with`` and ``async with`` blocks, a decorator, or explicit calls of acquire.

    Any number of threads and tasks may use one object. A block that ends after its lease was lost raises
    LostError. ``async with`` also cancels the block.

    If a block cancels a wait for asyncio.to_thread or run_in_executor, or raises an exception during such a
    call, the lock is released in the background once that function has returned. The lease still ends with
    the block, which tells the function to stop. After a TTL, this process's waits for it raise HeldError.

    The decorator refuses a result that would stream after the release. A block cannot see its result.
    """

    def __init__(
        self,
        store: Callable[[], Store],
        name: Names,
        spec: dict[str, Any],
        options: Mapping[str, object],
        reentrant: bool = False,
    ) -> None:
        self._known = LEASE_OPTIONS if "handle" in spec else OPTIONS
        check_options(options, self._known)
        self._store, self._spec = store, {**spec, **options}
        self._reentrant = reentrant
        self._namer = name if callable(name) else None
        self._names = [] if self._namer else self._sorted(name)
        self._beginning: dict[int, Statement] = {}  # see claim
        # This has the open blocks that no with statement has entered, and the code that has.
        self._blocks: dict[Block, FrameType] = {}

    def _sorted(self, name: object) -> list[str]:
        return sorted_names(name, self._spec["kind"] in ("mutex", "read", "write"))

    def acquire(self, *refused: NoReturn, **options: Unpack[Options]) -> Lease:
        """Wait for the lock, and return a lease that is renewed until any thread calls its release.

        The options replace those of the lock for this call. The lease is also a context manager.
        """
        spec = self._with(refused, options)
        lease = self._explicit_lease(sys._getframe().f_back)
        try:
            return complete(self._acquire(lease, spec, None))
        except BaseException as error:
            lease._abandon(None)
            shorten(error)
            raise

    async def acquire_async(self, *refused: NoReturn, **options: Unpack[Options]) -> Lease:
        """Like acquire, for a coroutine. A loss cancels only a block on the lease."""
        spec, loop = self._with(refused, options), asyncio.get_running_loop()
        lease = self._explicit_lease(sys._getframe().f_back)
        try:
            return await self._acquire(lease, spec, loop)
        except BaseException as error:
            lease._abandon(loop)
            shorten(error)
            raise

    def try_acquire(self, **options: Unpack[LeaseOptions]) -> Lease | None:
        """Like acquire, but return None at once if the lock is held."""
        try:
            return self.acquire(**self._trying(options))
        except HeldError:
            return None

    async def try_acquire_async(self, **options: Unpack[LeaseOptions]) -> Lease | None:
        """Like try_acquire, for a coroutine."""
        try:
            return await self.acquire_async(**self._trying(options))
        except HeldError:
            return None

    def _trying(self, options: Mapping[str, object]) -> dict[str, Any]:
        check_options(options, LEASE_OPTIONS)
        return {**options} if "handle" in self._spec else {**options, "wait": 0}

    def _with(self, refused: tuple[object, ...], options: Mapping[str, object]) -> dict[str, Any]:
        """Return the spec with the options of one call."""
        if refused:
            raise TypeError(
                "acquire takes only named options, such as wait=10; to try once, call try_acquire"
            )
        check_options(options, self._known)
        return {**self._spec, **options}

    def release(self) -> NoReturn:
        """Refuse the habit of other libraries. Any number of callers share this object."""
        raise TypeError("call release on the lease that acquire has returned, and not on the lock")

    def _expect(self, statement: Statement, frame: FrameType) -> None:
        self._beginning[id(frame)] = statement

    def __enter__(self) -> Lease:
        frame, block = sys._getframe(1), None
        try:
            block = self._new_block(claim(self._beginning, frame))
            return complete(self._enter(block, frame, None))
        except BaseException as error:  # An interrupt may come after the grant.
            self._discard(block, None)
            shorten(error)
            raise

    @watched_exit
    def __exit__(
        self, kind: object, error: BaseException | None, traceback: object, statement: Statement | None = None
    ) -> None:
        block = None
        try:
            block = self._ending_block(statement, sys._getframe(1))
            self._blocks.pop(block, None)
            complete(block.exit(error, None))
        except BaseException as failure:
            if block or not isinstance(failure, Error):
                self._finish_exit(block or self._ending_block(statement, sys._getframe(1)), error)
            shorten(failure)
            raise

    async def __aenter__(self) -> Lease:
        frame, block = sys._getframe(1), None
        statement, loop = claim(self._beginning, frame), asyncio.get_running_loop()
        try:
            block = self._new_block(statement)
            return await self._enter(block, frame, loop)
        except BaseException as error:
            self._discard(block, loop)
            shorten(error)
            raise

    @watched_exit
    async def __aexit__(
        self, kind: object, error: BaseException | None, traceback: object, statement: Statement | None = None
    ) -> None:
        block = self._ending_block(statement, sys._getframe(1))
        try:
            self._blocks.pop(block, None)
            await block.exit(error, asyncio.get_running_loop())
        except asyncio.CancelledError:  # The release outlasts it.
            raise
        except BaseException as failure:
            self._finish_exit(block, error)
            shorten(failure)
            raise

    def __call__[**P, T](self, function: Callable[P, T]) -> Callable[P, T]:
        if not callable(function):  # as after @holdfast.lock without a name
            raise TypeError(NAME_NEEDED if self._namer else "a lock can decorate only a function")
        inner = inspect.unwrap(function)
        if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
            raise TypeError(_RUNS_LATER)
        self._refuse_template(inner)

        def lock(args: Any, kwargs: Any) -> Lock:
            return Lock(self._store, self._sorted_for(args, kwargs), self._spec, {}, self._reentrant)

        async def locked_coroutine(*args: P.args, **kwargs: P.kwargs) -> Any:
            async with lock(args, kwargs) as lease:
                result = await cast(Any, function(*args, **kwargs))
                return _finished(function, lease, result, inspect.iscoroutine(result))

        def locked(*args: P.args, **kwargs: P.kwargs) -> T:
            with lock(args, kwargs) as lease:
                result = function(*args, **kwargs)
                return _finished(function, lease, result, inspect.isawaitable(result))

        wrapper = locked_coroutine if inspect.iscoroutinefunction(function) else locked
        return cast(Callable[P, T], functools.wraps(function)(wrapper))

    def _sorted_for(self, args: Any, kwargs: Any) -> str | list[str]:
        names = self._sorted(self._namer(*args, **kwargs)) if self._namer else self._names
        return names[0] if len(names) == 1 else names

    def _refuse_template(self, function: object) -> None:
        if code := getattr(function, "__code__", None):
            parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
            for name in self._names:
                if any(field in parameters for field in re.findall(r"\{(\w+)", name)):
                    raise TypeError(
                        f"all calls would share the literal name {name!r}; "
                        "pass a function that takes the same arguments and returns the name"
                    )

    def _new_block(self, statement: Statement | None) -> Block:
        may_share = self._reentrant and not self._namer
        if may_share and (lease := shareable_lease(self._store(), self._names)):
            return InnerBlock(lease, statement)
        return Block(self._new_lease(), statement)

    def _explicit_lease(self, caller: FrameType | None) -> Lease:
        if self._spec["kind"] == "once":  # A release in a finally clause would report a failure as a success.
            raise TypeError("tick and once need a with block or a decorator, to learn how the work has ended")
        lease = self._new_lease()
        lease._call_site = (caller.f_code, caller.f_lasti) if caller else None
        return lease

    def _new_lease(self) -> Lease:
        if self._namer:
            raise TypeError("only a decorator takes a function as its name; " + NAME_NEEDED)
        spec = self._spec
        permits = Permits(spec["permits"] or 1, spec["limit"]) if spec["kind"] == "permit" else None
        return Lease(self._store(), spec["kind"], "handle" in spec, permits)

    async def _fill(self, lease: Lease, spec: dict[str, Any], loop: Loop) -> None:
        check_spec(spec)
        for name in self._names:
            prepare_wait(lease, name, self._names, spec.get("wait") == 0, loop)
        own = own_holds(lease._store, self._names)
        for hold in own:
            hold.warn_at = now() + LONG_WAIT
        try:
            await acquire(lease, self._names, spec, within(lease._store), loop)
        finally:
            for hold in own:
                hold.warn_at = math.inf

    async def _acquire(self, lease: Lease, spec: dict[str, Any], loop: Loop) -> Lease:
        await self._fill(lease, spec, loop)
        remember(lease._store, lease._holds, loop)
        return lease

    async def _enter(self, block: Block, frame: FrameType, loop: Loop) -> Lease:
        if not isinstance(block, InnerBlock):
            await self._fill(block.lease, self._spec, loop)
            block.lease._in_block = True
        block.enter(frame, loop)
        if not block.statement:
            self._blocks[block] = frame
        return block.lease

    def _discard(self, block: Block | None, loop: Loop) -> None:
        if block:
            self._blocks.pop(block, None)
            block.discard(loop)

    def _ending_block(self, statement: Statement | None, frame: FrameType) -> Block:
        """Return the block that is ending."""
        if statement and statement.block:
            return cast(Block, statement.block)
        if entered := [block for block, caller in self._blocks.copy().items() if caller is frame]:
            return entered[-1]
        for block in enclosing():
            if block in self._blocks or (block.statement and block.statement.owner is self):
                return block
        if len(blocks := list(self._blocks)) == 1:
            return blocks[0]
        # A guess could release the lease of code that still runs.
        raise Error("cannot tell which block of this lock has ended; use a new lock for each", "invalid")

    def _finish_exit(self, block: Block, error: BaseException | None) -> None:
        self._blocks.pop(block, None)
        block.finish_exit(error)


def _finished[T](function: object, lease: Lease, result: T, awaitable: bool) -> T:
    if awaitable or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(_RUNS_LATER)
    if not lease._handle:  # A stream may adopt a detached lock.
        refuse_stream(function, result)
    return result
