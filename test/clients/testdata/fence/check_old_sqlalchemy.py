"""SQLAlchemy 1.4, which commits each write that is outside its transactions."""

import os
import unittest

import sqlalchemy
from sqlalchemy import orm

import holdfast

URL = sqlalchemy.engine.make_url(os.environ["DATABASE_URL"]).set(query={})
DIALECT = URL.drivername
DRIVER = {"postgres": "postgresql+psycopg2", "mysql": "mysql+pymysql", "sqlite": "sqlite"}[DIALECT]

engine = sqlalchemy.create_engine(URL.set(drivername=DRIVER))
needs_a_server = unittest.skipIf(DIALECT == "sqlite", "a function cannot fence on SQLite")


def column(query):
    return engine.execute(query).scalars().all()


def function_on(connection):
    def run(statement):
        result = connection.exec_driver_sql(statement)
        return result.all() if result.returns_rows else None

    return run


class OldSQLAlchemy(unittest.TestCase):
    def setUp(self):
        engine.execute("DELETE FROM holdfast_fence")
        self.lease = holdfast.lock("k").acquire()
        self.addCleanup(self.lease.release)

    def assert_refused(self, target):
        with self.assertRaisesRegex(holdfast.Error, "inside a transaction") as caught:
            self.lease.fence(target)
        self.assertEqual(caught.exception.code, "invalid")

    def assert_fences(self, begin, target=lambda owner: owner):
        with begin() as owner:
            self.lease.fence(target(owner))
        self.assertEqual(column("SELECT token FROM holdfast_fence"), [self.lease.token])
        engine.execute("UPDATE holdfast_fence SET token = token + 1")
        with self.assertRaises(sqlalchemy.exc.SQLAlchemyError), begin() as owner:
            self.assertRaises(holdfast.StaleError, self.lease.fence, target(owner))
            owner.execute(sqlalchemy.text("DELETE FROM holdfast_fence"))
        self.assertEqual(column("SELECT token FROM holdfast_fence"), [self.lease.token + 1])

    def test_connection_in_a_transaction_is_fenced(self):
        self.assert_fences(engine.begin)

    def test_session_is_fenced(self):
        self.assert_fences(orm.sessionmaker(engine).begin)

    @needs_a_server
    def test_function_in_a_transaction_is_fenced(self):
        self.assert_fences(engine.begin, function_on)

    def test_connection_that_never_commits_by_itself_is_fenced(self):
        with engine.connect() as connection:
            self.lease.fence(connection.execution_options(autocommit=False))
            self.assertEqual(column("SELECT token FROM holdfast_fence"), [])
            connection.connection.commit()
        self.assertEqual(column("SELECT token FROM holdfast_fence"), [self.lease.token])

    @unittest.skipUnless(DIALECT == "postgres", "the other drivers send SQLAlchemy's commits")
    def test_transaction_from_a_statement_is_fenced(self):
        with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
            connection.exec_driver_sql("BEGIN")
            self.lease.fence(connection)
            self.assertEqual(column("SELECT token FROM holdfast_fence"), [])
            connection.exec_driver_sql("COMMIT")
        self.assertEqual(column("SELECT token FROM holdfast_fence"), [self.lease.token])

    def test_bare_connection_is_refused(self):
        for options in ({}, {"autocommit": True}, {"isolation_level": "AUTOCOMMIT"}):
            with self.subTest(options), engine.connect() as connection:
                self.assert_refused(connection.execution_options(**options))
                self.assertEqual(column("SELECT token FROM holdfast_fence"), [])

    def test_session_with_autocommit_is_refused(self):
        with orm.Session(engine, autocommit=True) as session:
            self.assert_refused(session)

    @needs_a_server
    def test_function_on_a_bare_connection_is_refused(self):
        with engine.connect() as connection:
            self.assert_refused(function_on(connection))

    def test_function_after_an_engine_without_savepoints_needs_a_transaction_too(self) -> None:
        if DIALECT != "mysql" or not engine.dialect.is_mariadb:
            self.skipTest("only MariaDB has Aria")
        engine.execute("CREATE TABLE price ENGINE=Aria AS SELECT 1 AS n")
        lenient = sqlalchemy.create_engine(
            engine.url, isolation_level="READ COMMITTED"
        )  # The fences are late.
        with lenient.begin() as connection:
            connection.exec_driver_sql("SELECT n FROM price").all()
            self.lease.fence(function_on(connection))
        with lenient.connect() as connection:
            connection.exec_driver_sql("SELECT n FROM price").all()
            self.assert_refused(function_on(connection))


if __name__ == "__main__":
    with engine.begin() as migration:
        migration.execute(holdfast.fence_schema(DIALECT))
    unittest.main()
