"""Lease.fence on SQLite. The soak also runs these tests with the drivers of PostgreSQL and MySQL."""

import asyncio
import contextlib
import pathlib
import re
import sqlite3
import tempfile
import unittest

import holdfast
import holdfast.testing
from holdfast._fence_sql import STATEMENTS

NAME = "é's %s :1 $2 {table} \\ " + "x" * 120


class Fencing:
    """A subclass has a dialect, and a method connect(autocommit)."""

    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        stack.enter_context(holdfast.testing.store())

    def setUp(self):
        self.admin = self.open(autocommit=True).cursor()
        for table in ("holdfast_fence", "other_fence", "item"):
            self.admin.execute(f"DROP TABLE IF EXISTS {table}")
        self.admin.execute(holdfast.fence_schema(self.dialect))
        self.admin.execute("CREATE TABLE item (n INTEGER)")
        self.db = self.open(autocommit=False)

    def open(self, autocommit):
        connection = self.connect(autocommit)
        self.addCleanup(connection.close)
        return connection

    def rows(self, query):
        self.admin.execute(query)
        return [tuple(row.values() if isinstance(row, dict) else row) for row in self.admin.fetchall()]

    def take(self, kind=holdfast.lock, name=NAME):
        lease = kind(name).acquire()
        self.addCleanup(lease.release)
        return lease

    def old_and_new(self):
        old = self.take()
        old.release()
        return old, self.take()

    def commit(self, lease, **options):
        with contextlib.ExitStack() as stack:
            stack.callback(self.db.rollback)
            lease.fence(self.db.cursor(), **options)
            self.db.commit()

    def test_stale_token_rolls_back(self):
        old, new = self.old_and_new()
        for lease in (new, new):
            self.commit(lease)
        self.db.cursor().execute("INSERT INTO item VALUES (1)")
        self.assertRaisesRegex(holdfast.StaleError, f"has seen {new.token}", old.fence, self.db.cursor())
        if self.dialect != "sqlite":  # It has no transaction that refuses writes.
            with self.assertRaisesRegex(Exception, "aborted|READ ONLY"):
                self.db.cursor().execute("INSERT INTO item VALUES (2)")
        self.db.commit()
        self.assertEqual(self.rows("SELECT n FROM item"), [])
        self.assertEqual(self.rows("SELECT token, read_token FROM holdfast_fence"), [(new.token, 0)])

    def test_readers_exclude_only_earlier_writers(self):
        before = self.take(holdfast.write_lock)
        before.release()
        first, second = self.take(holdfast.read_lock), self.take(holdfast.read_lock)
        for lease in (second, first):
            self.commit(lease)
            lease.release()
        self.assertRaises(holdfast.StaleError, self.commit, before)
        self.commit(self.take(holdfast.write_lock))
        self.assertRaises(holdfast.StaleError, self.commit, second)

    def test_lease_that_has_ended_is_refused(self):
        lease = self.take()
        lease.release()
        self.db.cursor().execute("INSERT INTO item VALUES (1)")
        with self.assertRaises(holdfast.LostError) as caught:
            lease.fence(self.db.cursor())
        self.assertEqual(caught.exception.code, "released")
        self.db.commit()
        self.assertEqual(self.rows("SELECT n FROM item UNION SELECT token FROM holdfast_fence"), [])

    def test_valid_lease_is_told_of_another_stores_tokens(self):
        lease = self.take()
        self.commit(lease)
        self.admin.execute("UPDATE holdfast_fence SET token = token + 1")
        self.assertRaisesRegex(holdfast.StaleError, "empty it in a test", self.commit, lease)

    def test_each_of_several_names_is_fenced(self):
        both, later = self.take(name=["a", "b"]), 2**53 - 1
        self.admin.execute(f"INSERT INTO holdfast_fence (name, token) VALUES ('b', {later})")
        self.assertRaises(holdfast.StaleError, self.commit, both)
        self.assertEqual(self.rows("SELECT token FROM holdfast_fence"), [(later,)])

    def test_name_is_stored_as_it_is(self):
        self.commit(self.take())
        stored = NAME.encode() if self.dialect == "mysql" else NAME
        self.assertEqual(self.rows("SELECT name FROM holdfast_fence"), [(stored,)])

    def test_autocommit_needs_an_explicit_transaction(self):
        old, new = self.old_and_new()
        self.assertRaisesRegex(holdfast.Error, "inside a transaction", new.fence, self.admin)
        self.assertEqual(self.rows("SELECT token FROM holdfast_fence"), [])
        self.admin.execute("BEGIN")
        new.fence(self.admin)
        self.admin.execute("COMMIT")
        self.admin.execute("BEGIN")
        self.admin.execute("INSERT INTO item VALUES (1)")
        self.assertRaises(holdfast.StaleError, old.fence, self.admin)
        if self.dialect != "sqlite":
            self.assertRaisesRegex(Exception, "aborted|READ ONLY", self.admin.execute, "DELETE FROM item")
            self.admin.execute("COMMIT")
        self.assertEqual(self.rows("SELECT n FROM item"), [])

    def test_mistakes_are_named(self):
        lease = self.take()
        self.assertRaisesRegex(holdfast.Error, "fence_schema", self.commit, lease, table="other_fence")
        self.admin.execute(holdfast.fence_schema(self.dialect, "other_fence"))
        self.commit(lease, table="other_fence")
        self.assertRaisesRegex(holdfast.Error, "not a table name", self.commit, lease, table="a;b")
        self.assertRaises(TypeError, lease.fence, object())
        with holdfast.semaphore("pool", 2) as permit:
            self.assertRaisesRegex(holdfast.Error, "semaphore", self.commit, permit)


class SQLite(Fencing, unittest.TestCase):
    dialect = "sqlite"

    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        super().setUp()

    def connect(self, autocommit):
        connection = sqlite3.connect(self.folder.name + "/db", isolation_level=None if autocommit else "")
        connection.row_factory = lambda cursor, row: dict(enumerate(row))
        return connection

    def test_old_sqlite_is_named(self):
        class Cursor(sqlite3.Cursor):
            def execute(self, statement):
                if "RETURNING" in statement:
                    raise sqlite3.OperationalError('near "RETURNING": syntax error')
                return super().execute(statement)

        class Connection(sqlite3.Connection):
            def cursor(self):
                return Cursor(self)

        with contextlib.closing(sqlite3.connect(self.folder.name + "/db", factory=Connection)) as db:
            self.assertRaisesRegex(holdfast.Error, "SQLite 3.35", self.take().fence, db.cursor())

    def test_function_on_sqlite_is_refused(self):
        self.assertRaisesRegex(holdfast.Error, "on SQLite", self.take().fence, self.db.execute)

    def test_wrong_one_of_the_two_calls_names_the_other(self):
        lease = self.take()
        self.assertRaisesRegex(TypeError, "fence_async", lease.fence, lambda statement: asyncio.sleep(0))
        self.assertRaisesRegex(TypeError, "call lease.fence$", asyncio.run, lease.fence_async(self.admin))

    def test_statements_are_those_of_the_go_guard(self):
        folder = pathlib.Path(__file__).parents[3] / "fence/internal/table/sql"
        for path in folder.glob("*/*.sql"):
            if path.stem != "seen":  # Only Go's readers begin their own snapshots.
                want = re.sub(r"--.*", "", path.read_text())
                got = STATEMENTS[path.parent.name][path.stem]
                self.assertEqual(got.split(), want.split())
        self.assertEqual(STATEMENTS.keys(), {path.name for path in folder.iterdir() if path.is_dir()})
