"""Distributed locks with renewal and fencing tokens.

Start the program with ``holdfast agent -- python3 app.py``, and lock with::

    with holdfast.lock("invoice:42") as lease:
        charge(lease.token)
"""

from ._errors import Error, HeldError, LostError, NotDueError, UnavailableError
from ._kinds import Leader, elect, leader, lock, read_lock, semaphore, tick, write_lock
from ._lease import Lease
from ._lock import Lock, current_lease

__all__ = [
    "Error",
    "HeldError",
    "Leader",
    "Lease",
    "Lock",
    "LostError",
    "NotDueError",
    "UnavailableError",
    "current_lease",
    "elect",
    "leader",
    "lock",
    "read_lock",
    "semaphore",
    "tick",
    "write_lock",
]
