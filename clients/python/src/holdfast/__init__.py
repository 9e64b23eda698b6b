"""Distributed locks with renewal and fencing tokens.

::

    locks = holdfast.connect("redis://localhost")
    with locks.lock("lock:invoice:42") as lease:
        charge(lease.token)

The module's own functions use the agent in HOLDFAST_AGENT, or else the store in HOLDFAST_STORE.
Operators see the label in HOLDFAST_LABEL with their locks.

Limits:

* A lease that you drop without a release stays renewed. You get a warning.
* A suspended generator keeps its lock, and under ``async with``, a loss cancels the generator's consumer.
* A lease stays with its process. In a forked child, ``check`` raises LostError. Leases, locks and clients
  from connect cannot be pickled.
* The agent is a child process, so wait for your own children by their IDs, not with ``os.wait()``.
* If you keep a lease after the application's import has ended, uWSGI needs two flags. Without --lazy-apps,
  the master keeps the lease, and the workers that it forks can hang. Without --enable-threads, an older
  uWSGI stops the renewals while a worker is idle.
"""

from ._client import Client, Leader, connect
from ._errors import Error, HeldError, LostError, NotDueError, StaleError, UnavailableError
from ._fence_sql import fence_schema
from ._holder import Holder
from ._lease import Lease, current_lease
from ._lock import Lock
from ._report import Event, on_event

_default = Client(None)
adopt = _default.adopt
elect = _default.elect
holders = _default.holders
leader = _default.leader
lock = _default.lock
once = _default.once
read_lock = _default.read_lock
semaphore = _default.semaphore
tick = _default.tick
write_lock = _default.write_lock

__all__ = [
    "Client",
    "Error",
    "Event",
    "HeldError",
    "Holder",
    "Leader",
    "Lease",
    "Lock",
    "LostError",
    "NotDueError",
    "StaleError",
    "UnavailableError",
    "adopt",
    "connect",
    "current_lease",
    "elect",
    "fence_schema",
    "holders",
    "leader",
    "lock",
    "on_event",
    "once",
    "read_lock",
    "semaphore",
    "tick",
    "write_lock",
]
