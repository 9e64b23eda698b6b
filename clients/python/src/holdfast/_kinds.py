"""The kinds of locks."""

import dataclasses
import urllib.parse
from typing import TypedDict, Unpack

from ._http import POLL_TIMEOUT, agent
from ._lock import Lock


class Options(TypedDict, total=False):
    """The options of every kind; see lock."""

    ttl: float
    wait: float | None
    max_hold: float | None


def lock(name: str, *, fair: bool = False, **options: Unpack[Options]) -> Lock:
    """Return a mutex. With ``fair``, callers get it in the order of their arrival.

    All kinds have these options, in seconds:

    ttl: how long the lock outlasts a holder that has crashed. The default is 30.
    wait: how long to wait before HeldError is raised. The default is no limit, and 0 tries once.
    max_hold: when the lease ends even if it is renewed. The default is never.
    """
    return Lock({"name": name, "kind": "mutex", "fair": fair}, options)


def read_lock(name: str, **options: Unpack[Options]) -> Lock:
    """Return a lock that readers share, and that excludes writers and the mutex of this name."""
    return Lock({"name": name, "kind": "read"}, options)


def write_lock(name: str, **options: Unpack[Options]) -> Lock:
    """Return a lock that excludes readers and other writers."""
    return Lock({"name": name, "kind": "write"}, options)


def semaphore(name: str, limit: int, *, permits: int = 1, **options: Unpack[Options]) -> Lock:
    """Return a lock on some of ``limit`` permits. All callers must give the same limit."""
    return Lock({"name": name, "kind": "permit", "limit": limit, "permits": permits}, options)


def elect(name: str, value: str = "", **options: Unpack[Options]) -> Lock:
    """Return a lock whose holder is the leader, and publishes ``value``."""
    return Lock({"name": name, "kind": "election", "value": value}, options)


def tick(name: str, schedule: str, *, attempts: int = 1, **options: Unpack[Options]) -> Lock:
    """Return a lock that one caller gets for each tick of a cron expression. The others get NotDueError.

    A block that raises an exception counts as a failed attempt. After the last one, callers get an
    Error with the code "exhausted".
    """
    return Lock({"name": name, "kind": "once", "schedule": schedule, "attempts": attempts}, options)


@dataclasses.dataclass(frozen=True)
class Leader:
    """The leader of an election."""

    value: str
    token: int


def leader(name: str, *, after: int | None = None) -> Leader | None:
    """Return the leader of an election, or None.

    With ``after``, which is a leader's token or 0 for none, wait up to 20 seconds for a change.
    """
    query = urllib.parse.urlencode({"name": name} | ({} if after is None else {"token": str(after)}))
    reply, _ = agent().persist("GET", "/v1/leader?" + query, None, POLL_TIMEOUT)
    return None if reply["token"] == "0" else Leader(reply["value"], int(reply["token"]))
