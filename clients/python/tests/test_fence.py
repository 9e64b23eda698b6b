"""Lease.fence on SQLite. The soak also runs these tests with the drivers of PostgreSQL and MySQL."""

import contextlib
import pathlib
import re
import sqlite3
import tempfile
import unittest

import holdfast
import holdfast.testing
from holdfast._fence_sql import STATEMENTS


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

    def leases(self, *kinds, name="é:1"):
        for kind in kinds:
            with kind(name) as lease:
                pass
            yield lease

    def commit(self, lease, **options):
        lease.fence(self.db.cursor(), **options)
        self.db.commit()

    def test_stale_token_rolls_back(self):
        old, new = self.leases(holdfast.lock, holdfast.lock)
        for lease in (old, new, new):
            self.commit(lease)
        self.db.cursor().execute("INSERT INTO item VALUES (1)")
        self.assertRaisesRegex(holdfast.StaleError, f"has seen {new.token}", old.fence, self.db.cursor())
        self.db.commit()
        self.assertEqual(self.rows("SELECT n FROM item"), [])
        self.assertEqual(self.rows("SELECT token, read_token FROM holdfast_fence"), [(new.token, 0)])

    def test_readers_exclude_only_earlier_writers(self):
        read, write = holdfast.read_lock, holdfast.write_lock
        before, first, second, after = self.leases(write, read, read, write)
        for lease in (second, first):
            self.commit(lease)
        self.assertRaises(holdfast.StaleError, self.commit, before)
        self.commit(after)
        self.assertRaises(holdfast.StaleError, self.commit, second)

    def test_each_of_several_names_is_fenced(self):
        (both,), (later,) = self.leases(holdfast.lock, name=["a", "b"]), self.leases(holdfast.lock, name="b")
        self.commit(later)
        self.assertRaises(holdfast.StaleError, self.commit, both)
        self.assertEqual(self.rows("SELECT token FROM holdfast_fence"), [(later.token,)])

    def test_autocommit_needs_an_explicit_transaction(self):
        old, new = self.leases(holdfast.lock, holdfast.lock)
        self.assertRaisesRegex(holdfast.Error, "inside a transaction", new.fence, self.admin)
        self.assertEqual(self.rows("SELECT token FROM holdfast_fence"), [])
        self.admin.execute("BEGIN")
        new.fence(self.admin)
        self.admin.execute("COMMIT")
        self.admin.execute("BEGIN")
        self.admin.execute("INSERT INTO item VALUES (1)")
        self.assertRaises(holdfast.StaleError, old.fence, self.admin)
        self.assertEqual(self.rows("SELECT n FROM item"), [])

    def test_mistakes_are_named(self):
        (lease,) = self.leases(holdfast.lock)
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

    def test_statements_are_those_of_the_go_guard(self):
        folder = pathlib.Path(__file__).parents[3] / "fence/internal/table/sql"
        for path in folder.glob("*/*.sql"):
            if path.stem != "seen":  # Only Go's readers begin their own snapshots.
                want = re.sub(r"\$\d", "?", re.sub(r"--.*", "", path.read_text()))
                got = STATEMENTS[path.parent.name][path.stem].replace("%s", "?")
                self.assertEqual(got.split(), want.split())
        self.assertEqual(STATEMENTS.keys(), {path.name for path in folder.iterdir() if path.is_dir()})
