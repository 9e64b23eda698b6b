"""The warning for a wait behind a lease that the caller has acquired itself.

That is no error, because another thread may release the lease.
"""

import asyncio
import threading
import weakref
from typing import Any

from ._fork import at_fork
from ._green import current_greenlet, current_hub
from ._hold import Hold
from ._session import Loop, running_loop
from ._store import Store

LONG_WAIT = 5.0

_holds: weakref.WeakValueDictionary[tuple[Store, str, weakref.ref[Any]], Hold] = weakref.WeakValueDictionary()
at_fork(_holds.clear)


def _caller(loop: Loop) -> weakref.ref[Any]:
    task = loop and asyncio.current_task()
    return weakref.ref(task or (current_greenlet() if current_hub() else threading.current_thread()))


def remember(store: Store, holds: list[Hold], loop: Loop) -> None:
    for hold in holds:
        _holds[store, hold.name, _caller(loop)] = hold


def forget(store: Store, name: str) -> None:
    """Stop counting a hold as that of the calling thread."""
    _holds.pop((store, name, _caller(None)), None)


def own_holds(store: Store, names: list[str]) -> list[Hold]:
    """Return the holds on these names that the calling task or thread has acquired."""
    if not _holds:
        return []
    callers = {_caller(None), _caller(running_loop())}
    return [hold for name in names for caller in callers if (hold := _holds.get((store, name, caller)))]
