"""What a fence finds out on MySQL without taking a snapshot. Go's fence/internal/snapshot has the reasons."""

import collections
import re
from typing import Literal, NamedTuple

from ._fence_sql import STATEMENTS, render
from ._fence_transaction import SAVEPOINT, Transaction, has_code
from ._report import warn_once

State = Literal[
    "unused",  # The transaction has not used InnoDB.
    "fenced",  # It has run no SELECT since a fence that left no snapshot.
    "used",  # It may have a snapshot.
    "unknown",  # The server cannot be asked. In doubt, the fence must not read.
]

_MAX_SESSIONS = 10_000
_DENIED = (1142,)
_ENGINE = re.compile(r"^\).*? ENGINE=(\w+)", re.MULTILINE)
_KEY = re.compile(r'^ *(PRIMARY|UNIQUE) KEY .*\([`"]?name[`"]?( DESC)?\)', re.MULTILINE | re.IGNORECASE)


class _Counters(NamedTuple):
    savepoints: int
    readings: int
    activity: int  # without the SELECTs of the fence that is running


# The counters of each session whose last fence has left no snapshot, oldest first.
_sessions: "collections.OrderedDict[str, _Counters]" = collections.OrderedDict()


class Probe:
    """What one fence knows of its transaction."""

    def __init__(self, transaction: Transaction, table: str) -> None:
        self._transaction = transaction
        self._table = table
        self._galera = False
        self._session = ""
        self._counters = _Counters(0, 0, 0)

    async def ask(self) -> State:
        """Call this before the fence uses its table."""
        transaction = self._transaction
        if not transaction.sent_savepoint:
            await transaction.savepoint()
        if transaction.used_other_engine:
            return "used"
        session = await transaction.rows(STATEMENTS["mysql"]["session"].strip())
        if not session:  # Such a function may also fail on a result with several rows.
            warn_once("fence cannot detect an old snapshot, because its function does not return all rows")
            return "unknown"
        self._session = session[0][0]
        last = _sessions.pop(self._session, None)
        await self._read()
        now = self._counters
        if now.readings == 0:  # This server only imitates MySQL.
            return "used"
        if last and now.readings != last.readings + 1:  # A pool may have reset the session's counters.
            last = None
        if now.savepoints == (last.savepoints if last else 0):
            return "unused"
        if last and now.activity == last.activity:
            return "fenced"
        # The savepoints that were counted may be those of earlier transactions.
        engines = await self._count_engines()
        if self._galera and engines == 1:  # That one may be InnoDB, or the log that Galera emulates.
            await transaction.rows(render("mysql", STATEMENTS["mysql"]["enlist"], self._table))
            return "unused" if await self._count_engines() == 2 else "used"
        return "unused" if engines == 0 else "used"

    def remember(self) -> None:
        """Tell the session's next fence that this one, which has ended, has left no snapshot."""
        activity = self._counters.activity + self._transaction.selects
        _sessions[self._session] = self._counters._replace(activity=activity)
        if len(_sessions) > _MAX_SESSIONS:
            _sessions.popitem(last=False)

    async def _count_engines(self) -> int:
        """Set a savepoint, update the counters, and return how many engines take part in the transaction."""
        before = self._counters.savepoints
        await self._transaction.run(SAVEPOINT)
        await self._read()
        return self._counters.savepoints - before

    async def _read(self) -> None:
        rows = await self._transaction.rows(STATEMENTS["mysql"]["counters"].strip())
        values = {name: int(value) for name, value in rows}
        self._galera = values.pop("wsrep_local_state", None) is not None
        savepoints = values.pop("Handler_savepoint", 0)
        readings = values.pop("Com_show_status", 0)
        self._counters = _Counters(savepoints, readings, sum(values.values()) - self._transaction.selects)


async def table_defect(transaction: Transaction, table: str, state: State) -> str | None:
    """Return what the table lacks, "" if it is sound, or None if only a snapshot could tell."""
    try:
        rows = await transaction.rows(render("mysql", "SHOW CREATE TABLE {table}", table))
    except Exception as error:
        if not has_code(error, _DENIED):
            raise
        rows = []  # The user may have rights only on the columns.
    definition = rows[0][1] if rows else ""
    if engine := _ENGINE.search(definition):  # The SQL mode ANSI hides it.
        if engine[1] != "InnoDB":
            return "the InnoDB engine"
        return "" if _KEY.search(definition) else "a unique key on the column name alone"
    if state not in ("unused", "used"):
        return None
    # On Oracle's MySQL this query takes a snapshot, which an unused transaction drops again.
    saved = await transaction.savepoint()
    defect: str = await transaction.query(render("mysql", STATEMENTS["mysql"]["defect"], table))
    if saved:
        await transaction.run(f"ROLLBACK TO {SAVEPOINT}")
    return defect
