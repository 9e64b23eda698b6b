"""Fencing inside the program's own transaction, through the DB-API."""

import contextlib
import inspect
import re
import weakref
from collections.abc import Mapping
from typing import Any, Literal

from ._errors import Error, StaleError
from ._fence_sql import STATEMENTS

TABLE = "holdfast_fence"

_DIALECTS = {  # by the package that defines the connection's class
    "psycopg": "postgres",
    "psycopg2": "postgres",
    "MySQLdb": "mysql",
    "pymysql": "mysql",
    "mysql": "mysql",
    "sqlite3": "sqlite",
    "pysqlite3": "sqlite",
}
_TABLE_NAME = re.compile(r"(?:([a-z_][a-z0-9_]{0,62})\.)?([a-z_][a-z0-9_]{0,62})")
_NO_TRANSACTION = ("25P01", 1305)
_BAD_TABLE = ("42P01", "42703", "42P10", 1146, 1054)
_EPOCH_SHIFT = 53

_examined: "weakref.WeakKeyDictionary[Any, set[str]]" = weakref.WeakKeyDictionary()  # tables, by connection


def fence_schema(dialect: Literal["postgres", "mysql", "sqlite"], table: str = TABLE) -> str:
    """Return the statement that creates the table of Lease.fence, for use in a migration."""
    if dialect not in STATEMENTS:
        raise Error(f"unknown dialect {dialect!r}; use postgres, mysql or sqlite", "invalid")
    return _statement(dialect, "create", table)


def _statement(dialect: str, key: str, table: str) -> str:
    if not (parts := _TABLE_NAME.fullmatch(table)):
        raise Error(
            f"{table!r} is not a table name; use TABLE or SCHEMA.TABLE, "
            "each of up to 63 lower-case letters, digits and underscores",
            "invalid",
        )
    quote = "`" if dialect == "mysql" else '"'
    quoted = ".".join(quote + part + quote for part in table.split("."))
    return STATEMENTS[dialect][key].format(table=quoted, schema=parts[1] or "", name=parts[2]).strip()


def check(cursor: Any, table: str, kind: str, tokens: Mapping[str, int]) -> None:
    transaction = _Transaction(cursor)
    with transaction.django.wrap_database_errors if transaction.django else contextlib.nullcontext():
        try:
            if kind == "permit":
                raise Error("a fence would reject valid holders of a semaphore; use a lock", "invalid")
            if not transaction.is_open():
                raise Error(
                    "the connection is in autocommit mode; call fence inside a transaction", "invalid"
                )
            newest = {name: transaction.record(table, kind, name, token) for name, token in tokens.items()}
            transaction.examine(table)  # On MySQL, a read before the record would fix an unfenced snapshot.
            for name, token in tokens.items():
                if token < newest[name]:
                    raise _stale(name, token, newest[name])
        except BaseException:
            with contextlib.suppress(Exception):  # The transaction ends with a broken connection too.
                transaction.roll_back()
            raise


def _stale(name: str, token: int, newest: int) -> StaleError:
    remedy = "acquire the lock again, or after a change of store, raise the epoch"
    if (epoch := newest >> _EPOCH_SHIFT) > token >> _EPOCH_SHIFT:
        remedy = f"other clients have moved to epoch {epoch}, so use their store's URL"
    problem = f"stale fencing token {token} for lock {name!r}: the database has seen {newest}"
    return StaleError(f"{problem}; {remedy}", "stale")


def _code(error: Exception) -> object:
    """Return PostgreSQL's SQLSTATE or MySQL's number."""
    if error.args and isinstance(error.args[0], int):
        return error.args[0]
    return getattr(error, "pgcode", None) or getattr(error, "sqlstate", None)


class _Transaction:
    """The driver's connection behind a cursor."""

    def __init__(self, cursor: Any) -> None:
        db = getattr(cursor, "db", None)
        self.django: Any = db if hasattr(db, "in_atomic_block") else None
        for key in ("connection", "_connection", "_cnx"):  # MySQL Connector has only the private ones.
            if (connection := getattr(self.django or cursor, key, None)) is not None:
                break
        packages = (base.__module__.partition(".")[0] for base in connection.__class__.__mro__)
        self._dialect = next((_DIALECTS[package] for package in packages if package in _DIALECTS), "")
        if not self._dialect or inspect.iscoroutinefunction(getattr(connection, "rollback", None)):
            raise TypeError(
                "fence needs a synchronous cursor of psycopg, psycopg2, mysqlclient, PyMySQL, "
                "MySQL Connector, sqlite3 or Django"
            )
        self._connection: Any = connection

    def _execute(self, statement: str, *arguments: object) -> Any:
        """Return the first value of the result. A new cursor leaves the program's own as it is."""
        with contextlib.closing(self._connection.cursor()) as cursor:
            if self._dialect == "sqlite":
                cursor.row_factory = None
            elif self._connection.__class__.__module__.partition(".")[0] == "psycopg":
                cursor.row_factory = lambda _: tuple
            cursor.execute(statement, *([arguments] if arguments else []))
            if not cursor.description:
                return None
            rows = cursor.fetchall()  # Only a table without its key has several.
            value = max(next(iter(row.values())) if isinstance(row, Mapping) else row[0] for row in rows)
            return value.decode() if isinstance(value, bytes | bytearray) else value

    def is_open(self) -> bool:
        """Report whether the next statement would be part of a transaction."""
        connection = self._connection
        if self._dialect == "sqlite":
            implicit = connection.isolation_level is not None and getattr(connection, "autocommit", -1) == -1
            return bool(connection.in_transaction or implicit)
        if self._dialect == "postgres":
            if not connection.autocommit or connection.info.transaction_status != 0:
                return True
        elif hasattr(connection, "get_autocommit") and not connection.get_autocommit():
            return True
        try:  # Only the server knows.
            self._execute("SAVEPOINT holdfast_fence")
            self._execute("RELEASE SAVEPOINT holdfast_fence")
        except Exception as error:
            if _code(error) in _NO_TRANSACTION:
                return False
            raise
        return True

    def record(self, table: str, kind: str, name: str, token: int) -> int:
        """Lock the name's row, raise its token, and return the one that this token must not be below."""
        record, newest = ("record_read", "newest_write") if kind == "read" else ("record", "newest")
        try:
            if self._dialect != "mysql":
                return int(self._execute(_statement(self._dialect, record, table), name, token))
            key = name.encode()  # The row must not depend on the connection's character set.
            self._execute(_statement(self._dialect, record, table), key, token)
            return int(self._execute(_statement(self._dialect, newest, table), key))
        except Exception as error:
            if _code(error) in _BAD_TABLE or self._dialect == "sqlite" and "no such table" in str(error):
                remedy = f'create it with the statement from holdfast.fence_schema("{self._dialect}")'
                raise Error(f"table {table} is missing or has other columns; {remedy}", "invalid") from error
            raise

    def examine(self, table: str) -> None:
        """Refuse a table that would let stale tokens pass. Once is enough for each connection."""
        try:
            examined = _examined.setdefault(self._connection, set())
        except TypeError:  # MySQL Connector's cursor has only a proxy, which allows no weak reference.
            examined = set()
        if self._dialect == "sqlite" or table in examined:
            return
        if self._dialect == "mysql":
            if defect := self._execute(_statement("mysql", "defect", table)):
                raise Error(
                    f"table {table} lacks {defect}; alter it to match holdfast.fence_schema", "invalid"
                )
        elif "." not in table and (schema := self._execute(_statement("postgres", "namesake", table))):
            raise Error(
                f"a table {table} is in another schema, {schema!r}, so holders might not see each other's "
                f'tokens; pass table="SCHEMA.{table}"',
                "invalid",
            )
        examined.add(table)

    def roll_back(self) -> None:
        """Undo the transaction. A block that manages it must fail even if the program catches the error."""
        if self.django and self.django.in_atomic_block:
            self.django.set_rollback(True)
            if not self.django.savepoint_ids:
                self._connection.rollback()
        elif self._dialect == "sqlite":
            if getattr(self._connection, "autocommit", -1) is True and self._connection.in_transaction:
                self._execute("ROLLBACK")  # In this mode, the method does nothing.
            self._connection.rollback()
        elif self._dialect == "mysql":
            self._connection.rollback()
        else:
            try:
                self._connection.rollback()
            except Exception:  # psycopg refuses that in a transaction block, which an error aborts.
                self._execute("SELECT 'holdfast: the fence has aborted this transaction'::integer")
            if self._connection.info.transaction_status != 0:  # psycopg2 does not know of a BEGIN in SQL.
                self._execute("ROLLBACK")
