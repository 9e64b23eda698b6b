"""All that a process has at one agent, for blocking code and for event loops alike."""

import asyncio
import contextlib
import os
import sys
import weakref
from collections.abc import Coroutine
from typing import Any

from ._agent import Agent, NoReply, encode
from ._call import Call
from ._caller import Caller
from ._fork import notice_fork
from ._green import Hub, Job, current_hub
from ._renewer import Renewer
from ._threads import Latch

Loop = asyncio.AbstractEventLoop | None
"""The event loop that awaits a coroutine of this package. With None, it blocks instead; see complete."""


def running_loop() -> Loop:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def complete[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine that was given no loop, and so is never suspended."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        result: T = stop.value
        return result
    raise AssertionError("the coroutine was suspended")


def post(loop: Loop | Hub, job: Job) -> bool:
    """Run job on the loop, from any thread. Return False if the loop is closed."""
    if isinstance(loop, Hub):
        return loop.post(job)
    with contextlib.suppress(RuntimeError):
        return bool(loop and loop.call_soon_threadsafe(job))
    return False


async def opened(latch: Latch, loop: asyncio.AbstractEventLoop) -> None:
    future = loop.create_future()

    def finish() -> None:
        if not future.done():
            future.set_result(None)

    latch.notify(lambda: finish() if running_loop() is loop else post(loop, finish))
    await future


def _run_here(job: Job) -> bool:
    job()
    return True


class Session:
    def __init__(self, agent: Agent) -> None:
        self.agent, self.renewer = agent, Renewer(agent)
        self.recording: set[str] = set()  # the IDs of the runs whose outcomes may still be on their way
        self._pid = os.getpid()
        self._lingering: set[Call] = set()
        self._threads = Caller(agent, self._lingering, _run_here)
        self._loops: weakref.WeakKeyDictionary[asyncio.AbstractEventLoop | Hub, Caller] = (
            weakref.WeakKeyDictionary()
        )

    def _caller(self, loop: Loop) -> Caller:
        if (owner := loop or current_hub()) is None:
            return self._threads
        if not (caller := self._loops.get(owner)):
            for earlier in self._loops.copy().values():
                earlier.notice_closed_loop()
            reference = weakref.ref(owner)
            caller = Caller(self.agent, self._lingering, lambda job: post(reference(), job))
            self._loops[owner] = caller
        return caller

    async def ask(self, call: Call, loop: Loop, until: Latch | None = None) -> dict[str, Any]:
        """Return the result's fields, or fail when until opens. A release outlasts an interrupt."""
        caller = self._caller(loop)
        if until:
            until.notify(lambda: caller.forget(call))
        try:
            if loop and not sys.is_finalizing():
                caller.start(call, loop)
                await opened(call.done, loop)
            else:
                caller.run(call)
        except BaseException:
            if not call.releases:
                caller.forget(call)
            elif loop and call.line:  # The loop may not read the reply.
                caller.resend(call)
            raise
        finally:
            caller.leave(call)
        if call.acquires and self._pid != os.getpid():
            notice_fork()
            raise NoReply("this call belongs to the parent process", "no_agent")
        return call.fields()

    async def ask_all(self, calls: list[Call], loop: Loop) -> None:
        """Send the calls together, and wait until each has a result. An interrupt ends them all."""
        caller = self._caller(loop)
        try:
            for call in calls:
                caller.start(call, loop)
            for call in calls:
                if loop:
                    await opened(call.done, loop)
                else:
                    caller.wait(call)
        finally:
            for call in calls:
                caller.forget(call)
                caller.leave(call)
        if self._pid != os.getpid():
            notice_fork()
            raise NoReply("this call belongs to the parent process", "no_agent")

    def release_again(self, key: str, report: dict[str, str], timeout: float) -> None:
        """Release a lease whose release may be under way. A Caller cannot have two calls with one ID."""
        with contextlib.suppress(NoReply):  # The lease then expires.
            self.agent.persist("DELETE", f"/v1/leases/{key}", encode(report), timeout, [key])

    def withdraw(self, key: str, loop: Loop, detaching: bool = False) -> None:
        """End a wait, or a hold that no code has used. The agent also ends those whose caller is silent."""
        report = {"no_handle": True} if detaching else {"outcome": "not_started"}
        call = Call({"op": "release", "id": key, "body": report}, 1.0, patient=False)
        if loop and not sys.is_finalizing():
            self._caller(loop).start(call, loop)
        else:
            self._caller(loop).run(call)
