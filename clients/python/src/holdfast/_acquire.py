"""The wait for a lease."""

import itertools
import os
import sys
from typing import Any

from ._agent import LONG_TIMEOUT, PATIENCE, NoReply
from ._ahead import acquire_ahead
from ._call import Blocked, Call
from ._clock import now
from ._errors import Error, HeldError, LostError, UnavailableError
from ._hold import Hold
from ._lease import Lease
from ._nested import MAX_WITHIN, why_blocked
from ._report import Event, emit, hooks, warn_once
from ._session import Loop, Session

_MAX_RESTARTS = 2  # of a private agent that dies during one wait
_LEAST_WAIT = 0.001  # With 0, a call would not queue in the agent.
_RUN_WAIT = 3  # A run with a wait of 0 waits this long for an earlier run.


async def acquire(
    lease: Lease, names: list[str], spec: dict[str, Any], within: list[str], loop: Loop
) -> None:
    """Add a hold on each name to the lease, or release it. within has the IDs of the enclosing holds.

    If a name is lost during the wait for the next, release the others and start again.
    After an interrupt or a cancellation, the caller must abandon the lease.
    """
    start = now()
    spec = _limit_wait(spec, lease._store.max_wait)
    if label := lease._store.label():
        spec = spec | {"label": label}
    ahead = len(names) > 2 and not sys.is_finalizing()  # At exit, no thread could send for the caller.
    while True:
        try:
            if ahead:
                ahead = False
                # Otherwise two calls that try the same free list could each get a part, and both fail.
                await _acquire_each(lease, names[:1], spec, start, within, loop)
                await acquire_ahead(lease, names, spec, within, loop)
            return await _acquire_each(lease, names, spec, start, within, loop)
        except Error:
            loss = lease._loss()
            if not loss or not _may_start_again(lease, loss, spec) or _time_left(spec, start) == 0:
                await lease._release(lease._stop(), None, loop)
                raise
        if loss.code == "max_hold":
            warn_once(
                "max_hold has passed for one name during the wait for the next, so the call starts again"
            )
        await lease._start_again(loop)


def _limit_wait(spec: dict[str, Any], limit: float | None) -> dict[str, Any]:
    if limit is None or "handle" in spec:  # An adoption does not wait.
        return spec
    wait = spec.get("wait")
    if spec["kind"] == "once" and limit < _RUN_WAIT:
        wait, limit = wait or None, max(limit, _LEAST_WAIT)
    return spec | {"wait": limit if wait is None else min(wait, limit)}


def _may_start_again(lease: Lease, loss: LostError, spec: dict[str, Any]) -> bool:
    if loss.code == "max_hold":  # Without a long wait, it is too short for so many names, and always will be.
        grants = [*(hold.began for hold in lease._holds), now()]
        return bool(max(b - a for a, b in itertools.pairwise(grants)) >= spec["max_hold"] / 2)
    return loss.code not in ("revoked", "forked")  # An operator wants a revoked name to stay free.


def _time_left(spec: dict[str, Any], start: float) -> float | None:
    wait = spec.get("wait")
    return round(max(0, wait - (now() - start)), 3) if wait and wait > 0 else wait


async def _acquire_each(
    lease: Lease, names: list[str], spec: dict[str, Any], start: float, within: list[str], loop: Loop
) -> None:
    if lease._holds:
        within = [*(hold.id for hold in reversed(lease._holds)), *within][:MAX_WITHIN]
    for name in names[len(lease._holds) :]:
        began = now()
        try:
            session, hold = await _acquire(lease, {**spec, "name": name}, start, within, loop)
        except Error as error:
            if not lease._loss():
                emit(Event("failed", name, now() - began, code=error.code))
                raise
            break
        lease._add(session, hold)
        if hooks:
            emit(Event("acquired", name, now() - began, hold.token))
        within = [hold.id, *within[: MAX_WITHIN - 1]]
    if len(names) > 1 and (loss := lease._loss()):
        raise _unusable(loss)


async def _acquire(
    lease: Lease, spec: dict[str, Any], start: float, within: list[str], loop: Loop
) -> tuple[Session, Hold]:
    """Wait for one name, until the lease loses an earlier one."""
    restarts = 0
    while True:
        session = await lease._store.open(loop)
        request = _request(spec, start, within)
        key = request["id"]
        lease._asked[key] = session
        try:
            return session, await _collect(session, request, lease, spec, loop)
        except LostError as loss:
            if "handle" in spec:  # It works only once.
                lease._withdraw(key, loop)
                raise
            if loss.code not in ("abandoned", "expired"):  # With those, a pause has cost the call its place.
                lease._withdraw(key, loop)
                raise _unusable(loss) from None
        except NoReply:
            if not session.agent.gone() or (restarts := restarts + 1) > _MAX_RESTARTS:
                lease._withdraw(key, loop)
                raise
        except Blocked as error:
            lease._withdraw(key, loop)
            raise HeldError(str(error), "held") from None
        except Error as error:
            reason = why_blocked(lease, spec["name"], overdue_only=False)
            if reason and isinstance(error, HeldError):
                error.args = (f"{error}: {reason}",)
            if lease._loss():  # That has ended the wait, and the agent has not refused.
                lease._withdraw(key, loop)
                raise
            del lease._asked[key]
            raise
        del lease._asked[key]


def _request(spec: dict[str, Any], start: float, within: list[str]) -> dict[str, Any]:
    body = dict(spec)
    body.pop("progress_timeout", None)  # The hold keeps that time, with any agent.
    request: dict[str, Any] = {"op": "acquire", "id": os.urandom(16).hex(), "body": body}
    if "handle" in body:
        del body["name"], body["kind"]
        return request | {"op": "adopt"}
    if body.get("wait"):
        body["wait"] = _time_left(spec, start) or _LEAST_WAIT
    if within:
        request["within"] = within
    return request


async def _collect(
    session: Session, request: dict[str, Any], lease: Lease, spec: dict[str, Any], loop: Loop
) -> Hold:
    until = lease._ended.latch if lease._holds else None
    wait = request["body"].get("wait")
    timeout = LONG_TIMEOUT if wait is None else min(max(wait, 0) + PATIENCE + 2, LONG_TIMEOUT)
    for _ in range(3):
        call = Call(request, timeout)
        call.obstacle = lambda: why_blocked(lease, spec["name"], overdue_only=True)
        grant = await session.ask(call, loop, until)
        if "token" not in grant or "valid" not in grant:
            raise session.agent.stranger(200)
        if now() - call.sent < grant["valid"] / 2:
            name = request["body"].get("name") or grant["name"]
            return Hold(call.id, name, grant, call.sent, spec.get("progress_timeout"))
    raise LostError("the agent's replies take too long for this ttl", "unavailable")


def _unusable(loss: LostError) -> UnavailableError:
    return UnavailableError(f"the lease ended before it could be used: {loss}", loss.code)
