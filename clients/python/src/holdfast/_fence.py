"""Fencing inside the program's own transaction. One coroutine serves synchronous libraries too."""

import asyncio
import contextlib
import weakref
from typing import TYPE_CHECKING, Any

from ._errors import Error, LostError
from ._fence_libraries import sqlalchemy_async, transaction_of, transaction_of_async
from ._fence_mysql import Probe, State, table_defect
from ._fence_sql import STATEMENTS, render
from ._fence_transaction import OUTSIDE, Transaction, has_code
from ._session import complete
from ._stale import stale_error

if TYPE_CHECKING:
    from ._lease import Lease

_BAD_TABLE = ("42P01", "42703", "42P10", 1146, 1054)
_LOCK_TIMEOUT = ("55P03",)
_BLOCKED_REMEDY = (
    "another holder's transaction is still open; if that holder is paused, end its session, "
    "and limit idle transactions with idle_in_transaction_session_timeout"
)

_examined: weakref.WeakKeyDictionary[Any, set[str]] = weakref.WeakKeyDictionary()  # tables, by connection

fencing_tasks: set[asyncio.Task[Any] | None] = set()
"""The tasks that await a fence, which reports a lost lease better than a cancellation would."""


class Fence:
    """One check of a lease's tokens."""

    def __init__(self, lease: Lease, table: str) -> None:
        self.lease, self.table = lease, table
        self.kind, self.tokens = lease._kind, lease.tokens

    def apply(self, target: Any) -> None:
        transaction = transaction_of(target)
        with transaction.library_errors():
            complete(self._apply(transaction))

    async def apply_async(self, target: Any) -> None:
        task = asyncio.current_task()
        fencing_tasks.add(task)
        try:
            if proxy := sqlalchemy_async(target):
                await proxy.run_sync(self.apply)
            else:
                await self._apply(transaction_of_async(target))
        finally:
            fencing_tasks.discard(task)

    async def _apply(self, transaction: Transaction) -> None:
        try:
            await self._check(transaction)
        except BaseException as error:
            await transaction.fail()
            if problem := self._table_problem(transaction.dialect, error):
                raise Error(problem, "invalid") from error
            if has_code(error, _LOCK_TIMEOUT):  # It keeps its class, which programs catch.
                error.args = (f"{str(error.args[0]).rstrip()}: {_BLOCKED_REMEDY}", *error.args[1:])
            raise

    async def _check(self, transaction: Transaction) -> None:
        if self.kind == "permit":
            raise Error("a fence would reject valid holders of a semaphore; use a lock", "invalid")
        if not await transaction.is_open(self.table):
            raise Error(OUTSIDE, "invalid")
        try:
            self.lease.check()
        except LostError:
            await self._look_for_later_holder(transaction)
            raise
        if transaction.dialect == "mysql":
            await self._check_on_mysql(transaction)
            return
        await self._examine(transaction, "unused")  # These servers refuse an old snapshot themselves.
        record = "record_read" if self.kind == "read" else "record"
        async with transaction.writing():
            for name in self.tokens:
                self._compare(
                    name, await self._number(transaction, self._statement(transaction, record, name))
                )
        self.lease.check()  # The wait for a row may have been long.

    async def _check_on_mysql(self, transaction: Transaction) -> None:
        probe = Probe(transaction, self.table, self.tokens)
        state = await probe.admit()
        outdated = await self._outdated_names(transaction) if state == "used" else []
        await self._examine(transaction, state)
        record, read = ("record_read", "newest_write") if self.kind == "read" else ("record", "newest")
        async with transaction.writing():
            for name in self.tokens:
                await transaction.run(self._statement(transaction, record, name))
                newest, origin = (await transaction.query(self._statement(transaction, read, name))).split()
                self._compare(name, int(newest))
                if probe.is_overtaken(name, origin):
                    outdated.append(name)
        self.lease.check()  # The wait for a row may have been long.
        if outdated:
            raise Error(
                f"another holder of {outdated[0]!r} has written since this transaction's snapshot; "
                "begin the transaction under the lock, and call fence first",
                "old_snapshot",
            )
        probe.remember()
        self.lease._unfenced_adopter = False

    def _statement(self, transaction: Transaction, key: str, name: str = "") -> str:
        dialect = transaction.dialect
        return render(dialect, STATEMENTS[dialect][key], self.table, name, self.tokens.get(name, 0))

    async def _number(self, transaction: Transaction, statement: str) -> int:
        value = await transaction.query(statement)
        if not isinstance(value, int | str):  # A float would round a large token.
            raise Error(f"fence has got {value!r} from table {self.table}, and needs an integer", "invalid")
        return int(value)

    async def _outdated_names(self, transaction: Transaction) -> list[str]:
        for name in self.tokens:  # The first plain read may take a snapshot, so all rows are locked first.
            await transaction.run(self._statement(transaction, "lock", name))
        return [name for name in self.tokens if await self._has_old_snapshot(transaction, name)]

    async def _has_old_snapshot(self, transaction: Transaction, name: str) -> bool:
        strict = self.lease._unfenced_adopter
        ignored = -1 if strict else self.tokens[name]  # the token whose writes do not count
        origin = render("mysql", STATEMENTS["mysql"]["origin"], self.table, name, ignored)
        current = await transaction.query(origin + " FOR UPDATE")
        return bool(await transaction.query(origin) != current)

    async def _look_for_later_holder(self, transaction: Transaction) -> None:
        """Raise StaleError if that applies to a lease that has ended. Write nothing, and wait for no row."""
        newest = (
            "token" if self.kind == "read" else "CASE WHEN read_token > token THEN read_token ELSE token END"
        )
        templates = [f"SELECT {newest} FROM {{table}} WHERE name = $1"]
        if transaction.dialect == "mysql":  # Only a locking read sees beyond an old snapshot.
            templates.append(templates[0] + " FOR UPDATE NOWAIT")
        for template in templates:
            for name in self.tokens:
                statement = render(transaction.dialect, template, self.table, name)
                try:
                    seen = await self._number(transaction, statement)
                except Exception:  # The row is missing or busy, and the lease's own error remains true.
                    continue
                self._compare(name, seen)

    def _compare(self, name: str, newest: int) -> None:
        if self.tokens[name] < newest:
            raise stale_error(name, self.tokens[name], newest)

    async def _examine(self, transaction: Transaction, state: State) -> None:
        """Refuse a table that would let stale tokens pass. Once is enough for each connection."""
        table, dialect, examined = self.table, transaction.dialect, set[str]()
        with contextlib.suppress(TypeError):  # The connection is unknown, or allows no weak reference.
            examined = _examined.setdefault(transaction.connection, examined)
        if table in examined:
            return
        if dialect == "mysql":
            defect = await table_defect(transaction, table, state)
            if defect is None:
                return
            if defect:
                raise Error(
                    f"table {table} lacks {defect}; alter it to match holdfast.fence_schema", "invalid"
                )
        elif dialect == "postgres" and "." not in table:
            if schema := await transaction.query(self._statement(transaction, "namesake")):
                raise Error(
                    f"a table {table} is in another schema, {schema!r}, so holders might not see each "
                    f'other\'s tokens; pass table="SCHEMA.{table}"',
                    "invalid",
                )
        examined.add(table)

    def _table_problem(self, dialect: str, error: BaseException) -> str:
        """Explain an error of the database that the program's author must mend, or return ""."""
        if isinstance(error, Error):
            return ""
        sqlite_message = str(error) if dialect == "sqlite" else ""
        if 'near "RETURNING"' in sqlite_message:
            return "fence needs SQLite 3.35 or later"
        if has_code(error, _BAD_TABLE) or "no such table" in sqlite_message:
            remedy = f'create it with the statement from holdfast.fence_schema("{dialect}")'
            return f"table {self.table} is missing or has other columns; {remedy}"
        return ""
