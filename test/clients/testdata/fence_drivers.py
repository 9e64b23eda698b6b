"""The client's tests of fencing, on the database in DATABASE_URL with each of its drivers."""

import contextlib
import os
import types
import unittest
import urllib.parse
import weakref

import django.db.transaction
import psycopg
import psycopg.rows
import psycopg2
import psycopg2.extras
import pymysql
from django.conf import settings
from test_fence import Fencing

import holdfast

URL = urllib.parse.urlsplit(os.environ["DATABASE_URL"])
NAME = URL.path[1:]
pymysql.install_as_MySQLdb()
settings.configure(
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends." + ("mysql" if URL.scheme == "mysql" else "postgresql"),
            "NAME": NAME,
            "HOST": URL.hostname,
            "PORT": URL.port,
            "USER": URL.username,
            "PASSWORD": URL.password or "",
        }
    }
)


class UnderDjango:
    def test_atomic_block_of_django_is_rolled_back(self):
        old, new = self.old_and_new()
        atomic = django.db.transaction.atomic
        self.addCleanup(django.db.connection.close)
        with django.db.connection.cursor() as cursor:
            self.assertRaisesRegex(holdfast.Error, "inside a transaction", new.fence, cursor)
            with atomic():
                new.fence(cursor)
            with atomic():
                self.assertRaises(holdfast.StaleError, old.fence, cursor)
                self.assertRaises(django.db.Error, cursor.execute, "INSERT INTO item VALUES (1)")
            with self.assertRaises(holdfast.StaleError), atomic(), atomic():
                old.fence(cursor)
            with atomic():
                new.fence(cursor)
                cursor.execute("INSERT INTO item VALUES (2)")
        self.assertEqual(self.rows("SELECT n FROM item"), [(2,)])

    def test_outermost_atomic_block_is_rolled_back_at_once(self):
        old, _ = self.old_and_new()
        self.addCleanup(django.db.connection.close)
        with django.db.connection.cursor() as cursor, django.db.transaction.atomic():
            cursor.execute("INSERT INTO item VALUES (1)")
            self.assertRaises(holdfast.LostError, old.fence, cursor)
            django.db.transaction.set_rollback(False)
        self.assertEqual(self.rows("SELECT n FROM item"), [])

    def test_outer_atomic_block_commits_after_an_inner_one_has_rolled_back(self):
        old, new = self.old_and_new()
        atomic = django.db.transaction.atomic
        self.addCleanup(django.db.connection.close)
        with django.db.connection.cursor() as cursor, atomic():
            cursor.execute("INSERT INTO item VALUES (1)")
            new.fence(cursor)  # It may be late, because Django's session is at READ COMMITTED.
            with self.assertRaises(holdfast.StaleError), atomic():
                cursor.execute("INSERT INTO item VALUES (2)")
                old.fence(cursor)
        self.assertEqual(self.rows("SELECT n FROM item"), [(1,)])


class Postgres(Fencing):
    dialect = "postgres"

    def test_program_that_rolls_back_to_a_savepoint_commits_the_rest(self):
        old, _ = self.old_and_new()
        cursor = self.db.cursor()
        cursor.execute("INSERT INTO item VALUES (1); SAVEPOINT own; INSERT INTO item VALUES (2)")
        self.assertRaises(holdfast.LostError, old.fence, cursor)
        cursor.execute("ROLLBACK TO own")
        self.db.commit()
        self.assertEqual(self.rows("SELECT n FROM item"), [(1,)])

    def test_table_in_another_schema_is_refused(self):
        lease = self.take()
        self.admin.execute(
            "CREATE SCHEMA other; " + holdfast.fence_schema("postgres", "other.holdfast_fence")
        )
        self.addCleanup(self.admin.execute, "DROP SCHEMA other CASCADE")
        self.assertRaisesRegex(holdfast.Error, "another schema", self.commit, lease)
        self.commit(lease, table="other.holdfast_fence")


class Psycopg(Postgres, UnderDjango, unittest.TestCase):
    def connect(self, autocommit):
        return psycopg.connect(URL.geturl(), autocommit=autocommit, row_factory=psycopg.rows.dict_row)

    def test_transaction_block_fails_although_the_error_is_caught(self):
        old, new = self.old_and_new()
        self.commit(new)
        with self.assertRaises(psycopg.errors.InFailedSqlTransaction), self.admin.connection.transaction():
            self.assertRaises(holdfast.StaleError, old.fence, self.admin)
            self.admin.execute("INSERT INTO item VALUES (1)")

    def test_pipeline_mode_and_raw_cursors_work(self):
        old, new = self.old_and_new()
        self.db.cursor_factory = psycopg.RawCursor
        with self.db.pipeline():
            self.commit(new)
            self.db.execute("INSERT INTO item VALUES (1)")
            self.assertRaises(holdfast.StaleError, old.fence, self.db.cursor())
            self.db.commit()
        self.assertEqual(self.rows("SELECT n FROM item"), [])

    def test_pipeline_is_no_transaction(self):
        with self.admin.connection.pipeline():
            self.admin.execute("SELECT 1")
            self.assertRaisesRegex(holdfast.Error, "inside a transaction", self.take().fence, self.admin)


class Psycopg2(Postgres, unittest.TestCase):
    def connect(self, autocommit):
        connection = psycopg2.connect(URL.geturl(), cursor_factory=psycopg2.extras.RealDictCursor)
        connection.autocommit = autocommit
        return connection


class PyMySQL(Fencing, UnderDjango, unittest.TestCase):
    dialect = "mysql"

    def connect(self, autocommit):
        login = {"user": URL.username, "password": URL.password or "", "database": NAME}
        return pymysql.connect(
            host=URL.hostname, port=URL.port, autocommit=autocommit, charset="latin1", **login
        )

    def test_cursor_may_have_only_a_proxy_as_in_mysql_connector(self):
        lease = self.take()
        for field in ("_connection", "_cnx"):
            lease.fence(types.SimpleNamespace(**{field: weakref.proxy(self.db)}))

    def read_at_own_level(self):
        self.db.cursor().execute("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
        self.db.cursor().execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        self.db.cursor().execute("SELECT n FROM item")

    def test_repeated_fence_is_refused_if_another_holder_has_written_meanwhile(self):
        cursor, lease = self.db.cursor(), self.take(name="k")
        cursor.execute("SAVEPOINT own")
        lease.fence(cursor)
        cursor.execute("ROLLBACK TO own")
        cursor.execute("SELECT n FROM item")
        self.admin.execute("INSERT INTO holdfast_fence (name, token) VALUES ('k', 1)")
        self.assertRaisesRegex(holdfast.Error, "has written since", lease.fence, cursor)

    def test_snapshot_from_before_another_holders_write_is_refused(self):
        self.read_at_own_level()
        with holdfast.lock("k") as earlier, contextlib.closing(self.connect(False)) as other:
            earlier.fence(other.cursor())
            other.commit()
        lease = self.take(name="k")
        self.assertRaisesRegex(holdfast.Error, "snapshot", self.commit, lease)
        self.commit(lease)

    def test_adopters_snapshot_is_outdated_only_by_the_holder_before_it(self):
        first, other = self.take(), self.open(autocommit=False)

        def read_and_write(lease):
            self.read_at_own_level()
            lease.fence(other.cursor())
            other.commit()

        read_and_write(first)
        with holdfast.adopt(first.detach()) as lease:
            self.assertRaisesRegex(holdfast.Error, "snapshot", self.commit, lease)
            read_and_write(lease)
            self.commit(lease)

    def assert_no_snapshot(self):
        self.admin.execute("INSERT INTO item VALUES (1)")
        query = "SELECT n FROM item"
        self.assertEqual(self.db.cursor().execute(query), len(self.rows(query)))
        self.db.commit()

    def test_examination_of_tables_leaves_no_snapshot(self):
        lease = self.take()
        self.admin.execute(holdfast.fence_schema("mysql", "other_fence"))
        for setting in ("sql_mode = DEFAULT", "sql_mode = ANSI", "sql_quote_show_create = 0"):
            self.db = self.open(autocommit=False)
            self.db.cursor().execute("SET " + setting)
            lease.fence(self.db.cursor())
            lease.fence(self.db.cursor(), table="other_fence")
            self.assert_no_snapshot()

    def test_two_fences_leave_no_snapshot_if_a_proxy_sends_early_reads_elsewhere(self) -> None:
        replica, written = self.open(autocommit=True), False

        def run(statement: str) -> pymysql.cursors.Cursor:
            nonlocal written
            written = written or statement.startswith("INSERT")
            plain_read = statement.startswith("SELECT") and not statement.endswith("FOR UPDATE")
            cursor = (replica if plain_read and not written else self.db).cursor()
            cursor.execute(statement)
            return cursor

        for name in ("first", "second"):
            self.take(name=name).fence(run)
        self.assert_no_snapshot()

    def test_function_that_returns_one_row_is_refused(self):
        def run(statement):
            cursor = self.db.cursor()
            count = cursor.execute(statement)
            assert count <= 1 or not cursor.description  # Some libraries fail if a row is left over.
            return cursor.fetchone()

        self.assertRaisesRegex(holdfast.Error, "return all rows", self.take().fence, run)

    def test_refusal_of_savepoints_is_explained_and_a_deadlock_keeps_its_class(self) -> None:
        class Refusing(pymysql.cursors.Cursor):
            def execute(self, statement: str) -> int:
                refusal = f"SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = {number}"
                return super().execute(refusal if statement.startswith("SAVEPOINT") else statement)

        lease = self.take()
        self.db.cursorclass = Refusing
        number = 1235
        self.assertRaisesRegex(holdfast.Error, "needs savepoints, but Do", lease.fence, self.db.cursor())
        number = 1213
        self.assertRaises(pymysql.OperationalError, lease.fence, self.db.cursor())

    def test_function_that_returns_a_count_of_rows_is_refused(self):
        self.assertRaisesRegex(TypeError, "rows", self.take().fence, self.db.cursor().execute)

    def test_table_that_would_pass_stale_tokens_is_refused(self):
        lease = self.take()
        self.admin.execute("ALTER TABLE holdfast_fence DROP PRIMARY KEY")
        for _ in range(2):
            self.assertRaisesRegex(holdfast.Error, "unique key", self.commit, lease)
        self.admin.execute("ALTER TABLE holdfast_fence ENGINE=MyISAM")
        for _ in range(2):
            self.assertRaisesRegex(holdfast.Error, "InnoDB", self.commit, lease)
        self.db.cursor().execute("SET sql_mode = ANSI")
        self.assertRaisesRegex(holdfast.Error, "InnoDB", self.commit, lease)


if __name__ == "__main__":
    unittest.main()
