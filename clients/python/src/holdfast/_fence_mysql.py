"""What a fence finds out on MySQL without taking a snapshot. Go's fence/internal/snapshot has the reasons."""

import collections
import re
from collections.abc import Mapping
from typing import Literal, NamedTuple

from ._errors import Error
from ._fence_sql import STATEMENTS, render
from ._fence_transaction import SAVEPOINT, Transaction, has_code

State = Literal[
    "unused",  # The transaction has not used InnoDB.
    "fenced",  # It has run no SELECT since a fence that left no snapshot.
    "repeated",  # It may have a snapshot, which is younger than an earlier fence of this lease.
    "used",  # It may have any snapshot.
]

_MAX_SESSIONS = 10_000
_DENIED = (1142,)
_ENGINE = re.compile(r"^\).*? ENGINE=(\w+)", re.MULTILINE)
_KEY = re.compile(r'^ *(PRIMARY|UNIQUE) KEY .*\([`"]?name[`"]?( DESC)?\)', re.MULTILINE | re.IGNORECASE)
_LATE = (
    "the fence follows another statement, so the transaction could read old data; "
    "begin the transaction with all its fences, or set the session to READ COMMITTED"
)
_TOO_FEW_ROWS = "fence cannot detect an old snapshot with this function; return all rows, or their cursor"


class _Counters(NamedTuple):
    savepoints: int
    readings: int
    transactions: int
    selects: int  # without those of the fence that is running


class _Session(NamedTuple):
    """What a fence that has passed leaves for the next one on its connection."""

    counters: _Counters
    late: bool
    origins: dict[tuple[str, str, int], str]  # by table, name and token, for the transaction's fences


_sessions: collections.OrderedDict[str, _Session] = collections.OrderedDict()  # oldest first


class Probe:
    """What one fence knows of its transaction."""

    def __init__(self, transaction: Transaction, table: str, tokens: Mapping[str, int]) -> None:
        self._transaction = transaction
        self._table = table
        self._keys = {name: (table, name, token) for name, token in tokens.items()}
        self._galera = False
        self._id = ""
        self._counters = _Counters(0, 0, 0, 0)
        self._late = False
        self._origins: dict[tuple[str, str, int], str] = {}

    async def admit(self) -> State:
        """Refuse a late fence that could hide commits. Call this before the fence uses its table."""
        state = await self._ask()
        self._late = state == "used"
        if not self._late or self._is_imitation():
            return state
        if all(key in self._origins for key in self._keys.values()):
            return "repeated"
        levels = await self._transaction.rows(STATEMENTS["mysql"]["isolation"].strip())
        if any(level == "REPEATABLE-READ" for _, level in levels):
            raise Error(_LATE, "invalid")
        return state

    def is_overtaken(self, name: str, origin: str) -> bool:
        """Note a row's origin. Report whether another holder has written since the lease's first fence."""
        first = self._origins.get(self._keys[name], origin)
        self._origins[self._keys[name]] = origin
        return self._late and origin != first

    def remember(self) -> None:
        """Inform the session's next fence, when this one has passed."""
        if self._is_imitation():
            return
        counters = self._counters._replace(selects=self._counters.selects + self._transaction.selects)
        _sessions[self._id] = _Session(counters, self._late, self._origins)
        if len(_sessions) > _MAX_SESSIONS:
            _sessions.popitem(last=False)

    def _is_imitation(self) -> bool:
        return self._counters.readings == 0

    async def _ask(self) -> State:
        transaction = self._transaction
        saved = transaction.sent_savepoint or await transaction.savepoint()
        session = await transaction.rows(STATEMENTS["mysql"]["session"].strip())
        if not session:
            raise Error(_TOO_FEW_ROWS, "invalid")
        self._id = session[0][0]
        last = _sessions.pop(self._id, None)
        await self._read()
        if self._is_imitation():
            return "used"
        now = self._counters
        same_transaction = last is not None and now.transactions == last.counters.transactions
        if last and same_transaction:
            self._origins = last.origins
        if last and now.readings != last.counters.readings + 1:  # A pool may have reset the counters.
            last = None
        if saved and now.savepoints == (last.counters.savepoints if last else 0):
            return "unused"
        if last and same_transaction and now.selects == last.counters.selects:
            return "used" if last.late else "fenced"
        if not saved:
            return "used"
        # The savepoints that were counted may be those of earlier transactions.
        engines = await self._count_engines()
        if self._galera and engines == 1:  # That one may be InnoDB, or the log that Galera emulates.
            await transaction.rows(render("mysql", STATEMENTS["mysql"]["enlist"], self._table))
            return "unused" if await self._count_engines() == 2 else "used"
        return "unused" if engines == 0 else "used"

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
        transactions = sum(values.pop(name, 0) for name in ("Com_begin", "Com_commit", "Com_rollback"))
        selects = sum(values.values()) - self._transaction.selects
        self._counters = _Counters(savepoints, readings, transactions, selects)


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
