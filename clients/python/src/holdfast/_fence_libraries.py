"""The database libraries that a fence recognizes. It imports none of them."""

import contextlib
import inspect
import sys
from collections.abc import AsyncIterator
from typing import Any

from ._errors import Error
from ._fence_sql import render
from ._fence_transaction import OUTSIDE, SAVEPOINT, Transaction

_DRIVERS = {  # the dialect, by the package that defines the connection's class
    "psycopg": "postgres",
    "psycopg2": "postgres",
    "MySQLdb": "mysql",
    "pymysql": "mysql",
    "mysql": "mysql",
    "sqlite3": "sqlite",
    "pysqlite3": "sqlite",
}
_SQLALCHEMY_DIALECTS = {"postgresql": "postgres", "mysql": "mysql", "mariadb": "mysql", "sqlite": "sqlite"}

_USAGE = (
    "fence needs your transaction's Session or Connection of SQLAlchemy, its cursor of psycopg, psycopg2, "
    "mysqlclient, PyMySQL, MySQL Connector, sqlite3 or Django, or a function that runs a statement in it; "
    "for Redis, call lease.fence_redis, and for an asynchronous library, await lease.fence_async"
)
_ASYNC_USAGE = (
    "fence_async needs your transaction's AsyncSession or AsyncConnection of SQLAlchemy, its connection of "
    "asyncpg or asynchronous psycopg, or a function that runs a statement in it; "
    "for Redis, await lease.fence_redis_async, and for a synchronous library, call lease.fence"
)


def transaction_of(target: Any) -> Transaction:
    if _is(target, "sqlalchemy", "scoped_session"):
        target = target()
    if _is(target, "sqlalchemy", "Session"):
        target = _connection_of(target)
    if _is(target, "sqlalchemy", "Connection"):
        return _sqlalchemy(target)
    if _is_function(target):
        return _Function(target)
    return _Cursor(target)


def sqlalchemy_async(target: Any) -> Any:
    """Return the object whose run_sync leads to the transaction, or None for another library."""
    if _is(target, "sqlalchemy", "async_scoped_session"):
        return target()
    return target if _is(target, "sqlalchemy", "AsyncSession", "AsyncConnection") else None


def transaction_of_async(target: Any) -> Transaction:
    if _is(target, "asyncpg", "Connection", "PoolConnectionProxy"):
        return Transaction(target.fetch, awaits=True, dialect="postgres", connection=target)
    if _is(target, "psycopg", "AsyncConnection", "AsyncCursor"):
        return _async_psycopg(target.connection)
    if _is_function(target):
        return Transaction(target, awaits=True)
    raise TypeError(_ASYNC_USAGE)


def _package(base: type) -> str:
    return base.__module__.partition(".")[0]


def _is(value: object, package: str, *classes: str) -> bool:
    return any(_package(base) == package and base.__name__ in classes for base in value.__class__.__mro__)


def _is_function(value: object) -> bool:
    factory = _is(
        value, "sqlalchemy", "sessionmaker", "async_sessionmaker", "scoped_session", "async_scoped_session"
    )
    return (
        callable(value) and not factory and not hasattr(value, "cursor")
    )  # sqlite3's connection is callable.


def _async_psycopg(connection: Any) -> Transaction:
    async def run(statement: str) -> Any:
        async with connection.cursor(row_factory=lambda _: tuple) as cursor:
            if connection.pgconn.pipeline_status:
                async with connection.pipeline():  # Its end waits for the result.
                    await cursor.execute(statement)
            else:
                await cursor.execute(statement)
            return await cursor.fetchall() if cursor.description else None

    return Transaction(run, awaits=True, dialect="postgres", connection=connection)


def _connection_of(session: Any) -> Any:
    try:
        return session.connection()
    except Exception as error:
        if not _is(error, "sqlalchemy", "UnboundExecutionError"):
            raise
        remedy = 'pass session.connection(bind_arguments={"mapper": Model}), and await that under asyncio'
        raise Error(f"this Session has no default database; {remedy}", "invalid") from error


def _sqlalchemy(connection: Any) -> Transaction:
    if not (dialect := _SQLALCHEMY_DIALECTS.get(connection.dialect.name)):
        raise Error(f"fence needs PostgreSQL, MySQL or SQLite, and not {connection.dialect.name}", "invalid")
    if dialect == "sqlite":
        return _SQLAlchemyOnSQLite(connection, dialect)
    return _SQLAlchemy(connection, dialect)


class _SQLAlchemy(Transaction):
    def __init__(self, connection: Any, dialect: str) -> None:
        driver = connection.connection.driver_connection
        super().__init__(connection.exec_driver_sql, dialect=dialect, connection=driver)
        self._owner = connection

    async def is_open(self, table: str) -> bool:
        # Outside its own transactions, version 1.4 keeps a savepoint, but commits after each write.
        manual = self._owner.get_execution_options().get("autocommit") is False
        ignores_commits = _is(self.connection, "psycopg2", "connection") and self.connection.autocommit
        stays_open = manual or ignores_commits
        self._open = await super().is_open(table) and (stays_open or self._owner.in_transaction())
        return self._open


class _Function(Transaction):
    @contextlib.asynccontextmanager
    async def writing(self) -> AsyncIterator[None]:
        """The function may hide a connection of SQLAlchemy 1, whose commit would end this savepoint."""
        if not getattr(sys.modules.get("sqlalchemy"), "__version__", "").startswith("1."):
            yield
            return
        # If an engine still refuses this, the transaction has outlasted the late fence's first write.
        saved = await self.savepoint()
        yield
        if saved and not await self._succeeds(f"RELEASE {SAVEPOINT}"):
            raise Error(OUTSIDE, "invalid")


class _SQLAlchemyOnSQLite(_SQLAlchemy):
    async def is_open(self, table: str) -> bool:
        # The driver sends BEGIN only before a write.
        await self.run(render("sqlite", "UPDATE {table} SET token = token WHERE 0", table))
        self._open = bool(self.connection.in_transaction)
        return self._open

    async def _abort(self) -> None:
        # SQLite has no transaction that refuses writes, but SQLAlchemy's does until it is rolled back.
        if self._open is not False and (transaction := self._owner.get_transaction()):
            transaction.is_active = False
            self._owner.connection.rollback()


class _Cursor(Transaction):
    """The connection behind a cursor of the DB-API."""

    def __init__(self, cursor: Any) -> None:
        db = getattr(cursor, "db", None)
        self._django: Any = db if hasattr(db, "in_atomic_block") else None
        for key in ("connection", "_connection", "_cnx"):  # MySQL Connector has only the private ones.
            if (connection := getattr(self._django or cursor, key, None)) is not None:
                break
        packages = map(_package, connection.__class__.__mro__)
        self._driver = next((package for package in packages if package in _DRIVERS), "")
        if not self._driver or inspect.iscoroutinefunction(getattr(connection, "rollback", None)):
            raise TypeError(_USAGE)
        super().__init__(self._execute, dialect=_DRIVERS[self._driver], connection=connection)

    def library_errors(self) -> contextlib.AbstractContextManager[object]:
        return self._django.wrap_database_errors if self._django else super().library_errors()

    def _execute(self, statement: str) -> Any:
        """Return the rows of the result. A new cursor leaves the program's own as it is."""
        connection = self.connection
        pipelined = self._driver == "psycopg" and connection.pgconn.pipeline_status
        with contextlib.closing(connection.cursor()) as cursor:
            if self.dialect == "sqlite":
                cursor.row_factory = None
            elif self._driver == "psycopg":
                cursor.row_factory = lambda _: tuple
            with (
                connection.pipeline() if pipelined else contextlib.nullcontext()
            ):  # Its end waits for the result.
                cursor.execute(statement)
            return cursor.fetchall() if cursor.description else None

    async def is_open(self, table: str) -> bool:
        connection = self.connection
        if self.dialect == "sqlite":
            implicit = connection.isolation_level is not None and getattr(connection, "autocommit", -1) == -1
            return bool(connection.in_transaction or implicit)
        if self.dialect == "postgres":
            implicit = not connection.autocommit
        else:
            implicit = hasattr(connection, "get_autocommit") and not connection.get_autocommit()
        self._open = implicit or await self._keeps_a_savepoint()
        return self._open

    async def _abort(self) -> None:
        """Django refuses further queries in its block. sqlite3 has no transaction that refuses writes."""
        connection = self.connection
        if self._django and self._django.in_atomic_block:
            self._django.set_rollback(True)
            if not self._django.savepoint_ids:
                connection.rollback()
        elif self.dialect == "sqlite":
            if getattr(connection, "autocommit", -1) is True and connection.in_transaction:
                self._execute("ROLLBACK")  # In this mode, the method does nothing.
            connection.rollback()
        else:
            await super()._abort()
