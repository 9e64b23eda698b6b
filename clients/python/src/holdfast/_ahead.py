"""The first attempt at the names of a list after its first, which asks for them together."""

import contextlib
import itertools
import os
from typing import Any

from ._agent import PATIENCE, NoReply, Reply
from ._call import Call
from ._clock import now
from ._errors import Error, LostError
from ._hold import Hold
from ._lease import Lease
from ._report import Event, emit, hooks
from ._session import Loop, Session

# The agent sends each attempt at once, so more could overload a store that cannot batch them.
_MAX_TOGETHER = 64
_TIMEOUT = PATIENCE + 2


async def acquire_ahead(
    lease: Lease, names: list[str], spec: dict[str, Any], within: list[str], loop: Loop
) -> None:
    """Add a hold on each further name before the first that is not free.

    This returns once the later names are released, because a call that waited with them could deadlock.
    """
    began = now()
    try:
        session = await lease._store.open(loop)
        if "ahead" not in session.agent.features:
            return
        body = spec | {"ahead": True}
        for group in itertools.batched(names[1:], _MAX_TOGETHER, strict=False):
            calls = [_attempt(body | {"name": name}, within) for name in group]
            lease._asked.update((call.id, session) for call in calls)
            await session.ask_all(calls, loop)
            for i, call in enumerate(calls):
                if not (hold := _hold_of(call)):
                    return await _give_back(lease, session, calls[i:], loop)
                lease._add(session, hold)
                if hooks:
                    emit(Event("acquired", hold.name, now() - call.started, hold.token))
    except Error as error:
        emit(Event("failed", names[len(lease._holds)], now() - began, code=error.code))
        raise


def _attempt(body: dict[str, Any], within: list[str]) -> Call:
    return Call({"op": "acquire", "id": os.urandom(16).hex(), "body": body, "within": within}, _TIMEOUT)


def _hold_of(call: Call) -> Hold | None:
    """Return None unless the call has a fresh grant. The wait for that name then finds out why."""
    with contextlib.suppress(Error):
        grant = call.fields()
        if "token" in grant and now() - call.sent < grant.get("valid", 0) / 2:
            return Hold(call.id, call.request["body"]["name"], grant, call.sent)
    return None


async def _give_back(lease: Lease, session: Session, calls: list[Call], loop: Loop) -> None:
    """Raise an error unless the agent is known to hold none of the calls' names."""
    releases = [_release(call) for call in calls if not _is_refused(call)]
    await session.ask_all(releases, loop)
    for call in calls:
        lease._asked.pop(call.id, None)
    if session.agent.gone():  # The wait starts another.
        return
    for release in releases:
        with contextlib.suppress(LostError):
            release.fields()


def _is_refused(call: Call) -> bool:
    return isinstance(call.result, Reply) and call.result.status != 200


def _release(call: Call) -> Call:
    request = {"op": "release", "id": call.id, "body": {"outcome": "not_started"}}
    if isinstance(call.result, NoReply):  # The call has used up its patience with this agent.
        return Call(request, 1.0, patient=False)
    return Call(request, _TIMEOUT)
