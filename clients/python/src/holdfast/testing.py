"""Tests without a server.

::

    with holdfast.testing.store() as locks, locks.busy("lock:invoice:42"):
        assert send_invoice(42) == "try again later"

* To imitate an outage, use a mock with ``side_effect=holdfast.UnavailableError``. The errors need no message.
* The periods of ``once`` run in real time, even under freezegun, so make them settings.
* A forked child gets a test store of its own.
* A test on a real server must release its locks. All clients of one URL share an agent, so a forgotten lease
  can make the next test wait, even after FLUSHDB and a new connect.
"""

import contextlib
import contextvars
from collections.abc import Iterator

from ._arguments import check_options, check_spec
from ._call import Call
from ._client import Client
from ._errors import Error
from ._fork import notice_fork
from ._own import forget
from ._session import complete
from ._store import Store, stand_ins

__all__ = ["Locks", "store"]


class Locks(Client):
    """The client of a test's store, which can also play the part of other programs."""

    @contextlib.contextmanager
    def busy(self, name: str, *, limit: int | None = None) -> Iterator[None]:
        """Hold a name as another program would. For a semaphore, give its limit."""
        lock = (
            self.lock(name, wait=0) if limit is None else self.semaphore(name, limit, permits=limit, wait=0)
        )
        lease = contextvars.Context().run(lock.acquire)
        forget(lease._store, lease.name)  # The test's own calls may wait for it.
        try:
            yield
        finally:
            lease.release()

    def lose(self, name: str) -> None:
        """End all leases on a name as if the store had lost them, and free the name."""
        notice_fork()
        session = self._store().session
        holds = [hold for hold in session.renewer.holds() if hold.name == name] if session else []
        if not (holds := [hold for hold in holds if hold.end("a test has taken it away", "lost")]):
            raise Error(f"no lease on {name!r} is held", "not_held")
        assert session
        for hold in holds:
            request = {"op": "release", "id": hold.id, "body": {"outcome": "failed"}}
            complete(session.ask(Call(request, 10), None))


@contextlib.contextmanager
def store(*, max_wait: float | None = None) -> Iterator[Locks]:
    """Put an empty store in memory in the place of all others, for the module's functions and all clients.

    With max_wait, no call waits longer than that many seconds for a lock, whatever its own wait is.
    """
    check_options({"max_wait": max_wait}, ("max_wait",))
    check_spec({"max_wait": max_wait})
    memory = Store("memory:", quiet=True)  # A test needs no warning about other processes.
    memory.max_wait = max_wait
    stand_ins.append(memory)
    try:
        with Locks(memory) as locks:
            yield locks
    finally:
        notice_fork()  # It resets only the stores that it can find.
        stand_ins.remove(memory)
        memory.close()
