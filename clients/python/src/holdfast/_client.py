"""The kinds of locks in one store."""

import dataclasses
import urllib.parse
from collections.abc import Mapping
from typing import Any, Self, Unpack

from ._agent import LONG_TIMEOUT
from ._arguments import LeaseOptions, Options, PydanticURL, queried_name, store_url
from ._errors import Error, short_errors
from ._fork import notice_fork
from ._holder import Holder, holder_from
from ._lock import Lock, Name, Names
from ._session import complete
from ._store import Store, default_store, stand_ins, store_at


@dataclasses.dataclass(frozen=True)
class Leader:
    """The leader of an election."""

    value: str
    token: int


class Client:
    """The locks of one store; see connect. It is safe for threads and tasks, and across a fork."""

    def __init__(self, store: Store | None, *, release_at_exit: bool = False) -> None:
        """Without a store, each call uses the one that the environment names."""
        if not isinstance(store, Store | None):
            raise TypeError('get a client from connect, as in holdfast.connect("redis://localhost")')
        self._own, self._open = store, [None]
        self._common = {"release_at_exit": True} if release_at_exit else {}  # a part of each spec
        self._user = object()  # A copy of the client shares it.
        if store:
            store.use(self._user)

    def close(self) -> None:
        """Refuse further calls. The agent stops once no other client, lease or wait needs it."""
        self._open.clear()
        if self._own:
            notice_fork()
            self._own.leave(self._user, wait=True)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self.close()

    def lock(
        self, name: Names, *, fair: bool = False, reentrant: bool = False, **options: Unpack[Options]
    ) -> Lock:
        """Return a mutex. With ``fair``, callers get it in the order of their arrival.

        A list of names takes all or none. For a decorator, the name can be a function of the arguments.
        All kinds have these options, in seconds:

        ttl: how long the lock outlasts a holder that has crashed. The default is the URL's ttl, or 30.
        wait: how long to wait before HeldError is raised. The default is no limit, and 0 tries once.
        max_hold: when the lease ends even if it is renewed. The default is never.

        If the store is unreachable, a call retries for its ``wait``, and then raises UnavailableError.
        Without a ``wait``, it retries for one TTL, or fails at once if the store has never replied.

        ``async with`` needs asyncio. Under Trio or Twisted, use ``with`` in a worker thread, because a wait
        stops all tasks of its thread. It fails with the code "deadlock" if one of them holds the name.

        A block that asks for the name of an enclosing block fails with the code "deadlock". So does a child
        task, but another thread waits like any caller. Holdfast does not know which code is nested in a lease
        from acquire, so a second call for that name waits, and warns after 5 s.

        With ``reentrant``, a block or decorated function shares the lease of an enclosing block of the same
        thread, greenlet or task, if that holds all of its names exclusively. Only the outermost block
        releases the lease. If it is lost, an inner block raises LostError.

        * Other threads and child tasks never share it. That includes asyncio.gather and to_thread. Tasks are
          those of asyncio, Trio and Twisted.
        * Explicit calls of acquire never share it, and an inner block cannot release or detach it.
        * An inner block has no events, and its options have no effect. A loss cancels it only if the
          outermost block uses ``async with``. If that block has several names, use ``lease.tokens``.
        * A block in a generator shares it only with the code that the generator calls, and not with its
          consumer. That includes a pytest fixture, but not a context manager.
        * A generator's inner block that outlasts the outer one runs without the lock, and raises LostError
          at its end.
        * Fence an inner block on the outer block's connection. Another one would wait forever for the outer
          block's transaction.
        """
        if not isinstance(reentrant, bool):
            raise TypeError("reentrant must be True or False")
        return Lock(self._store, name, {"kind": "mutex", "fair": fair} | self._common, options, reentrant)

    def read_lock(self, name: Names, **options: Unpack[Options]) -> Lock:
        """Return a lock that readers share, and that excludes writers and the mutex of this name."""
        return self._lock(name, {"kind": "read"}, options)

    def write_lock(self, name: Names, **options: Unpack[Options]) -> Lock:
        """Return a lock that excludes readers and other writers."""
        return self._lock(name, {"kind": "write"}, options)

    def semaphore(self, name: Name, limit: int, *, permits: int = 1, **options: Unpack[Options]) -> Lock:
        """Return a lock on some of ``limit`` permits. All callers must give the same limit.

        A nested call gets the code "deadlock" only if the enclosing blocks leave too few permits.
        """
        return self._lock(name, {"kind": "permit", "limit": limit, "permits": permits}, options)

    def elect(
        self,
        name: Name,
        value: str = "",
        *,
        progress_timeout: float | None = None,
        **options: Unpack[Options],
    ) -> Lock:
        """Return a lock whose holder is the leader, and publishes ``value``.

        With ``progress_timeout``, the lease ends with the code "no_progress" if that many seconds pass
        without a call of Lease.progress. As after ``max_hold``, renewals stop, and the lock is free at its
        release or expiry.
        """
        spec = {"kind": "election", "value": value, "progress_timeout": progress_timeout}
        return self._lock(name, spec, options)

    def tick(self, name: Name, schedule: str, *, attempts: int = 1, **options: Unpack[Options]) -> Lock:
        """Return a lock that one caller gets for each tick of a cron expression. The others get NotDueError.

        A block that raises an exception counts as a failed attempt. After the last one, callers get an
        Error with the code "exhausted". The lock does not allow acquire.

        When a run is due, the call waits for an earlier run that is still going. Even ``wait=0`` waits for
        3 s before it raises HeldError.

        The end of the block waits until the outcome is recorded, for up to two TTLs in an outage. An
        interrupt or a cancellation ends that wait, and the agent keeps trying. If the outcome is lost, a
        warning says that the job may run again.
        """
        return self._lock(name, {"kind": "once", "schedule": schedule, "attempts": attempts}, options)

    def once(
        self, name: Name, every: float, *, attempts: int | None = None, **options: Unpack[Options]
    ) -> Lock:
        """Return a lock that one caller gets in each period of ``every`` seconds, used like a tick's.

        A period begins with a run. A failed run uses it up too, unless ``attempts`` allows more.
        A run is due up to a tenth of the period early.
        """
        if every is None:
            raise TypeError("every must be a number of seconds")
        spec = {"kind": "once", "every": every} | ({} if attempts is None else {"attempts": attempts})
        return self._lock(name, spec, options)

    def adopt(self, handle: str, **options: Unpack[LeaseOptions]) -> Lock:
        """Return a lock that takes over a mutex from Lease.detach, with its name and token.

        A handle works once. LostError is raised if it was used, or if its lock has expired or was released.
        The default ``ttl`` is that of the detached lease. A shorter one applies only once the lock's
        remaining time has passed.
        """
        if not isinstance(handle, str):
            raise TypeError(f"the handle must be the string from detach, not {type(handle).__name__}")
        return self._lock("", {"kind": "mutex", "handle": handle}, options)  # The grant has the name.

    def leader(self, name: str, *, after: int | None = None) -> Leader | None:
        """Return the leader of an election, or None.

        With ``after``, which is a leader's token or 0 for none, wait up to 20 seconds for a change.
        """
        query = {"name": queried_name(name)}
        if after is not None:
            if not (token := str(after)).removeprefix("-").isdecimal():
                raise Error("after must be a leader's token, or 0 for no leader", "invalid")
            query["token"] = token.encode()
        reply = self._get("/v1/leader", query)
        return None if reply["token"] == "0" else Leader(reply["value"], int(reply["token"]))

    def holders(self, name: str) -> list[Holder]:
        """Return who holds a lock, for display. That can change at once, so use try_acquire to act on it."""
        found = self._get("/v1/holders", {"name": queried_name(name)})["holders"]
        return [holder_from(fields) for fields in found]

    def _lock(self, name: Names, spec: dict[str, Any], options: Mapping[str, object]) -> Lock:
        return Lock(self._store, name, spec | self._common, options)

    def _get(self, path: str, query: dict[str, bytes]) -> dict[str, Any]:
        target = f"{path}?{urllib.parse.urlencode(query)}"
        store = self._store()
        store.use(user := object())
        try:
            with short_errors:
                agent = complete(store.open(None)).agent
                return agent.persist("GET", target, b"", LONG_TIMEOUT).fields()
        finally:
            store.leave(user)

    def _store(self) -> Store:
        if not self._open:
            raise Error("this client is closed", "invalid")
        return stand_ins[-1] if stand_ins else self._own or default_store()


def connect(url: str | PydanticURL, *, label: str | None = None, release_at_exit: bool = False) -> Client:
    """Return a client for the store at a URL such as ``redis://localhost`` or ``sqlite:``.

    Its first call starts a private agent, which all clients of this process, URL and label share.
    Operators see the ``label`` with the client's locks. Its default is HOLDFAST_LABEL.

    With ``release_at_exit``, that agent frees this client's locks when the process has exited, also after a
    signal or a crash. Otherwise they expire, which gives a subprocess that still works more time.
    ``sqlite:`` frees them without the option, so it suits Django's runserver and other servers that reload.
    Neither way works if the agent is killed too.
    """
    if not isinstance(release_at_exit, bool):
        raise TypeError("release_at_exit must be True or False")
    if not isinstance(label, str | None):
        raise TypeError("label must be a string")
    return Client(store_at(store_url(url), label=label), release_at_exit=release_at_exit)
