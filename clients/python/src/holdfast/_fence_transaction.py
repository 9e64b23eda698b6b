"""The general form of a fenced transaction: a function that runs one statement in it."""

import asyncio
import contextlib
import inspect
from collections.abc import Callable, Mapping
from typing import Any

from ._errors import Error

_ABORT = "SELECT CAST('holdfast has aborted this transaction, because its fence has failed' AS integer)"
OUTSIDE = "this statement would commit by itself; call fence inside a transaction"
SAVEPOINT = "SAVEPOINT holdfast_fence"

_NO_TRANSACTION = ("25P01", "3B001", 1305)
_USED_OTHER_ENGINE = (1178,)
_REFUSED = (1064, 1148, 1227, 1235, 1290, 1295)  # The statement is unknown, forbidden or not supported.
_NO_SAVEPOINTS = "the server has refused a savepoint; this fence needs savepoints, but Do in Go does not"


def has_code(error: BaseException | None, codes: tuple[object, ...]) -> bool:
    """Report whether an error, or one that it wraps, has one of these SQLSTATEs or numbers of MySQL."""
    for _ in range(5):  # Causes can form a cycle.
        if error is None:
            break
        found = (*error.args[:1], getattr(error, "pgcode", None), getattr(error, "sqlstate", None))
        if any(isinstance(code, int | str) and code in codes for code in found):
            return True
        error = error.__cause__
    return False


def _is_collection(value: Any) -> bool:
    return hasattr(value, "__len__") and not isinstance(value, str | bytes | bytearray)


def _members(collection: Any) -> list[Any]:
    return list(collection.values() if isinstance(collection, Mapping) else collection)


def _decoded(value: Any) -> Any:
    return value.decode(errors="replace") if isinstance(value, bytes | bytearray) else value


class Transaction:
    """A transaction on PostgreSQL or MySQL that the program or its library will end."""

    def __init__(
        self, run: Callable[[str], Any], *, awaits: bool = False, dialect: str = "", connection: Any = None
    ) -> None:
        self._run, self._awaits = run, awaits
        self.dialect = dialect  # is_open asks the server if this is empty
        self.connection = connection  # the driver's object, if it is known
        self._open: bool | None = None  # the answer of is_open
        self.sent_savepoint = False  # is_open has set one
        self.used_other_engine = False  # one without savepoints, such as Aria
        self.selects = 0  # how many the fence has sent

    def library_errors(self) -> contextlib.AbstractContextManager[object]:
        """Return a block that turns the driver's errors into those that the program expects."""
        return contextlib.nullcontext()

    def writing(self) -> contextlib.AbstractAsyncContextManager[None]:
        """Return a block for the fence's writes, which fails if they have committed."""
        return contextlib.nullcontext()

    async def run(self, statement: str) -> Any:
        if statement.startswith("SELECT"):
            self.selects += 1
        return await self._resolve(self._run(statement))

    async def query(self, statement: str) -> Any:
        """Return the first value of a result, which may be a cursor, rows, a row or that value."""
        value = await self._fetch(statement)
        while _is_collection(value):
            value = next(iter(_members(value)), None)
        return _decoded(value)

    async def rows(self, statement: str) -> list[list[Any]]:
        """Return the values of each row, or nothing if the program's function returns less than that."""
        levels = []  # The last one is the first row.
        value = await self._fetch(statement)
        while _is_collection(value) and len(value) > 0:
            levels.append(_members(value))
            value = levels[-1][0]
        rows = levels[-2] if len(levels) >= 2 else []
        return [[_decoded(value) for value in _members(row)] for row in rows]

    async def _fetch(self, statement: str) -> Any:
        result = await self.run(statement)
        return await self._resolve(result.fetchall()) if hasattr(result, "fetchall") else result

    async def _resolve(self, result: Any) -> Any:
        if not inspect.isawaitable(result):
            return result
        if self._awaits:
            return await result
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError("this function is asynchronous; await lease.fence_async with it")

    async def is_open(self, table: str) -> bool:
        """Report whether the next statements would be part of one transaction."""
        self.dialect = self.dialect or await self._ask_for_dialect()
        self._open = await self._keeps_a_savepoint()
        return self._open

    async def _ask_for_dialect(self) -> str:
        try:
            version = await self.query("SELECT version()")
        except Exception as error:
            if "no such function" not in str(error):
                raise
            raise Error("on SQLite, fence needs a cursor of sqlite3, or SQLAlchemy", "invalid") from error
        if not isinstance(version, str):
            raise TypeError("the function for fence must return its statement's rows, or their cursor")
        return "mysql" if version[:1].isdigit() else "postgres"

    async def _keeps_a_savepoint(self) -> bool:
        """This takes no snapshot, and also exposes a function that gives each statement a transaction."""
        self.sent_savepoint = await self.savepoint() and await self._succeeds(f"RELEASE {SAVEPOINT}")
        return self.sent_savepoint or self.used_other_engine

    async def savepoint(self) -> bool:
        """Set a savepoint. Return False if there is no transaction, or if one of its engines has none."""
        try:
            return await self._succeeds(SAVEPOINT)
        except Exception as error:
            if has_code(error, _REFUSED):
                raise Error(_NO_SAVEPOINTS, "invalid") from error
            if not has_code(error, _USED_OTHER_ENGINE):
                raise
        self.used_other_engine = True
        return False

    async def _succeeds(self, statement: str) -> bool:
        """Run a statement about a savepoint, and report whether its transaction was there."""
        try:
            await self.run(statement)
        except Exception as error:
            if has_code(error, _NO_TRANSACTION):
                return False
            raise
        return True

    async def fail(self) -> None:
        """Keep the transaction from committing, even if the program catches the error and writes on."""
        try:
            await self._try_to_abort()
        except BaseException:  # A program may also catch a timeout or an interrupt.
            await (asyncio.shield(self._try_to_abort()) if self._awaits else self._try_to_abort())
            raise

    async def _try_to_abort(self) -> None:
        with contextlib.suppress(Exception):  # The transaction ends with a broken connection too.
            await self._abort()

    async def _abort(self) -> None:
        if self._open is None:
            await self.is_open("")
        if not self._open:  # A pool's connection must not be left in a transaction.
            return
        if self.dialect == "postgres":
            await self.run(_ABORT)
        else:  # MySQL has no aborted state, and after a bare ROLLBACK each write would commit.
            await self.run("ROLLBACK")
            await self.run("START TRANSACTION READ ONLY")
