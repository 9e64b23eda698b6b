"""What every library's fence must do. The store in HOLDFAST_STORE has an epoch, so its tokens exceed 2^53."""

import asyncio
import concurrent.futures
import contextlib
import time
import unittest

import libraries
import sqlalchemy
from libraries import DIALECT
from sqlalchemy import orm
from sqlalchemy.ext import asyncio as sqlalchemy_asyncio

import holdfast

WRITE = "INSERT INTO item VALUES (1)"
READ = "SELECT n FROM item"
FIRST = "DO 1" if DIALECT == "mysql" else WRITE  # On MySQL, a write would make the fence late.
WAITERS = {
    "postgres": "SELECT 1 FROM pg_stat_activity WHERE usename = user AND wait_event_type = 'Lock'",
    "mysql": "SELECT 1 FROM information_schema.processlist WHERE db = DATABASE() AND state = 'update'",
}

admin, others = libraries.engine(isolation_level="AUTOCOMMIT"), libraries.engine()
needs_a_server = unittest.skipIf(DIALECT == "sqlite", "SQLite does not show who waits")


class Item(orm.declarative_base()):
    __tablename__ = "item"
    n = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True)


def sql(statement):
    with admin.connect() as connection:
        result = connection.exec_driver_sql(statement)
        return result.scalars().all() if result.returns_rows else None


def record(token):
    sql(f"INSERT INTO holdfast_fence (name, token) VALUES ('k', {token})")


def commit(lease):
    with others.begin() as connection:
        lease.fence(connection)


def await_waiter():
    deadline = time.monotonic() + 60
    while not sql(WAITERS[DIALECT]):
        assert time.monotonic() < deadline, "the fence does not wait"
        time.sleep(0.01)


@contextlib.contextmanager
def busy_row(when_waited_for):
    """Keep the row locked until a fence has waited for it."""

    def finish():
        try:
            await_waiter()
            when_waited_for()
        finally:
            blocker.commit()

    with others.connect() as blocker, concurrent.futures.ThreadPoolExecutor() as thread:
        blocker.exec_driver_sql("INSERT INTO holdfast_fence (name, token) VALUES ('k', 0)")
        finished = thread.submit(finish)
        yield
        finished.result()


class WithLease(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        sql("DELETE FROM holdfast_fence")
        sql("DELETE FROM item")
        self.lease = self.take()

    def take(self):
        lease = holdfast.lock("k").acquire()
        self.addCleanup(lease.release)
        return lease


class Library:
    async def asyncSetUp(self):
        stack = contextlib.AsyncExitStack()
        self.addAsyncCleanup(stack.aclose)
        self.transaction, self.outside = await stack.enter_async_context(self.library())

    async def write(self):
        async with self.transaction() as (fence, execute):
            await fence(self.lease)
            await execute(WRITE)
        self.assertEqual(sql("SELECT n FROM item"), [1])

    async def refusal(self, before=FIRST, meanwhile=lambda: None):
        """Return the error of a fence, after which the program writes on and commits."""
        refusal = None
        with contextlib.suppress(Exception):
            async with self.transaction() as (fence, execute):
                await execute(before)
                meanwhile()
                try:
                    await fence(self.lease)
                except Exception as error:
                    refusal = error
                for _ in range(2):
                    with contextlib.suppress(Exception):
                        await execute(WRITE)
        self.assertEqual(sql("SELECT n FROM item"), [])
        return refusal

    async def test_token_is_recorded_exactly(self):
        record(self.lease.token - 1)
        await self.write()
        self.assertGreater(self.lease.token, 2**60)
        self.assertEqual(sql("SELECT token FROM holdfast_fence"), [self.lease.token])

    async def test_nothing_commits_after_a_stale_token(self):
        record(self.lease.token + 1)
        self.assertRegex(repr(await self.refusal()), f"StaleError.* has seen {self.lease.token + 1}")
        sql("DELETE FROM holdfast_fence")
        await self.write()  # The pool's connection is usable again.

    async def test_nothing_commits_after_a_lease_has_ended(self):
        self.lease.release()
        self.assertEqual((await self.refusal()).code, "released")
        self.assertEqual(sql("SELECT token FROM holdfast_fence"), [])
        record(self.lease.token + 1)
        self.assertIsInstance(await self.refusal(), holdfast.StaleError)

    async def test_nothing_commits_without_the_table(self):
        sql("DROP TABLE holdfast_fence")
        self.addCleanup(sql, holdfast.fence_schema(DIALECT))
        self.assertIn("fence_schema", str(await self.refusal()))

    async def test_call_outside_a_transaction_is_refused(self):
        with self.assertRaisesRegex(holdfast.Error, "inside a transaction"):
            await self.outside(self.lease)
        self.assertEqual(sql("SELECT token FROM holdfast_fence"), [])

    @unittest.skipUnless(DIALECT == "postgres", "the drivers for MySQL prepare nothing by themselves")
    async def test_prepared_statements_do_not_pile_up(self):
        async with self.transaction() as (fence, execute):
            for _ in range(180):  # asyncpg keeps up to 100, and SQLAlchemy up to 150.
                with holdfast.lock("many") as lease:
                    await fence(lease)
            await execute("INSERT INTO item SELECT count(*) FROM pg_prepared_statements")
        self.assertLess(sql("SELECT n FROM item")[0], 160)

    @needs_a_server
    async def test_lease_that_ends_during_the_wait_for_its_row_is_refused(self):
        with busy_row(self.lease.release):
            self.assertEqual((await self.refusal()).code, "released")

    @unittest.skipUnless(DIALECT == "mysql", "only MySQL keeps a snapshot by default")
    async def test_leading_fences_leave_no_snapshot(self):
        for expected in (1, 2):  # The first is also the connection's first use.
            with holdfast.lock(["new", "newer"]) as inner:
                async with self.transaction() as (fence, execute):
                    for lease in (self.lease, inner, self.lease):
                        await fence(lease)
                    sql(WRITE)
                    result = await execute("SELECT n FROM item")
                    self.assertEqual(len(result.all()), expected)

    @unittest.skipUnless(DIALECT == "mysql", "only MySQL hides an old snapshot")
    async def test_late_fence_is_refused(self):
        for before in (WRITE, READ):
            self.assertRegex(repr(await self.refusal(before)), "follows another statement")

        def overtake():
            self.lease.release()
            commit(self.take())

        self.assertEqual((await self.refusal(READ, overtake)).code, "stale")

    async def test_reentrant_block_fences_twice(self):
        with holdfast.lock("twice", reentrant=True) as outer:
            async with self.transaction() as (fence, execute):
                await fence(outer)
                await execute(READ)
                with holdfast.lock("twice", reentrant=True) as inner:
                    await fence(inner)
                    await execute(WRITE)
        self.assertEqual(sql(READ), [1])

    @unittest.skipUnless(DIALECT == "postgres", "MySQL has a timeout of its own")
    async def test_wait_behind_an_open_transaction_ends_with_the_remedy(self):
        with others.begin() as blocker:
            self.lease.fence(blocker)
            refusal = await self.refusal("SET LOCAL lock_timeout = 1")
        self.assertNotIsInstance(refusal, holdfast.Error)
        self.assertIn("limit idle transactions", str(refusal))

    @unittest.skipUnless(DIALECT == "postgres", "MySQL has a timeout of its own")
    async def test_only_the_fence_gets_a_timeout(self):
        sql("ALTER TABLE holdfast_fence ADD seen text DEFAULT current_setting('lock_timeout')")
        self.addCleanup(sql, "ALTER TABLE holdfast_fence DROP seen")
        async with self.transaction() as (fence, execute):
            await fence(self.lease)
            await execute(
                "UPDATE holdfast_fence SET seen = concat(seen, ' ', current_setting('lock_timeout'))"
            )
        self.assertEqual(sql("SELECT seen FROM holdfast_fence"), ["50001ms 0"])


class AsyncLibrary(Library):
    @needs_a_server
    async def test_nothing_commits_after_a_canceled_fence(self):
        canceled = False
        with others.connect() as blocker, contextlib.suppress(Exception):
            blocker.exec_driver_sql("INSERT INTO holdfast_fence (name, token) VALUES ('k', 0)")
            async with self.transaction() as (fence, execute):
                fencing = asyncio.ensure_future(fence(self.lease))
                await asyncio.to_thread(await_waiter)
                fencing.cancel()
                await asyncio.wait([fencing])
                canceled = fencing.cancelled()
                blocker.commit()
                await execute(WRITE)
        self.assertTrue(canceled)
        self.assertEqual(sql("SELECT n FROM item"), [])


class SQLAlchemyObjects(WithLease):
    def test_pending_object_is_not_committed(self):
        record(self.lease.token + 1)
        with (
            self.assertRaises(sqlalchemy.exc.SQLAlchemyError),
            orm.Session(others) as session,
            session.begin(),
        ):
            session.add(item := Item())
            item.n = 1
            self.assertRaises(holdfast.StaleError, self.lease.fence, session)
        self.assertEqual(sql("SELECT n FROM item"), [])

    async def test_session_with_only_binds_is_told_to_pass_its_connection(self):
        remedy = r'session.connection\(bind_arguments={"mapper": Model}\)'
        with orm.Session(binds={Item: others}) as session, session.begin():
            self.assertRaisesRegex(holdfast.Error, remedy, self.lease.fence, session)
            self.lease.fence(session.connection(bind_arguments={"mapper": Item}))
            session.add(Item(n=1))
        self.assertEqual(sql("SELECT token FROM holdfast_fence"), [self.lease.token])

        sql("UPDATE holdfast_fence SET token = token + 1")
        pool = libraries.engine(libraries.ASYNC_DRIVER)
        self.addAsyncCleanup(pool.dispose)
        async with sqlalchemy_asyncio.AsyncSession(binds={Item: pool}) as session:
            with self.assertRaisesRegex(holdfast.Error, remedy):
                await self.lease.fence_async(session)
            with self.assertRaises(holdfast.StaleError):
                await self.lease.fence_async(await session.connection(bind_arguments={"mapper": Item}))
            session.add(Item(n=2))
            with self.assertRaises(sqlalchemy.exc.SQLAlchemyError):
                await session.commit()
        self.assertEqual(sql("SELECT n FROM item"), [1])

    async def test_scoped_sessions_are_accepted(self):
        session = orm.scoped_session(orm.sessionmaker(others))
        self.lease.fence(session)
        session.commit()
        self.assertEqual(sql("SELECT token FROM holdfast_fence"), [self.lease.token])
        self.lease.release()
        pool, lease = libraries.engine(libraries.ASYNC_DRIVER), self.take()
        self.addAsyncCleanup(pool.dispose)
        session = sqlalchemy_asyncio.async_scoped_session(
            sqlalchemy_asyncio.async_sessionmaker(pool), asyncio.current_task
        )
        await lease.fence_async(session)
        await session.commit()
        self.assertEqual(sql("SELECT token FROM holdfast_fence"), [lease.token])

    @unittest.skipUnless(DIALECT == "mysql", "only MySQL hides an old snapshot")
    def test_reset_of_the_session_does_not_hide_an_old_snapshot(self):
        with libraries.engine("mysql+mysqlconnector").connect() as connection:
            db = connection.connection.driver_connection
            for reads in range(1, 5):  # One of these repeats the counters of the fence before.
                db.cmd_reset_connection()
                self.lease.fence(db.cursor())
                db.cmd_reset_connection()
                for _ in range(reads):
                    db.cursor(buffered=True).execute("SELECT n FROM item")
                with holdfast.lock("other") as lease:
                    commit(lease)
                with holdfast.lock("other") as lease:
                    self.assertRaisesRegex(holdfast.Error, "follows another", lease.fence, db.cursor())

    def test_engine_and_factory_are_refused(self):
        for target in (others, orm.sessionmaker(others), sqlalchemy_asyncio.AsyncSession()):
            self.assertRaisesRegex(TypeError, "your transaction's Session", self.lease.fence, target)

    @needs_a_server
    def test_function_with_a_transaction_for_each_statement_is_refused(self):
        def run(statement):
            with others.begin() as connection:
                result = connection.exec_driver_sql(statement)
                return result.all() if result.returns_rows else None

        self.assertRaisesRegex(holdfast.Error, "inside a transaction", self.lease.fence, run)

    def test_savepoint_undoes_at_least_its_own_writes(self):
        record(self.lease.token + 1)
        with contextlib.suppress(sqlalchemy.exc.SQLAlchemyError), others.begin() as connection:
            with self.assertRaises(holdfast.StaleError), connection.begin_nested():
                connection.exec_driver_sql(FIRST)
                self.lease.fence(connection)
        self.assertEqual(sql("SELECT n FROM item"), [])


for name, library in libraries.LIBRARIES.items():
    tests = AsyncLibrary if "async" in name.lower() else Library
    globals()[name] = type(name, (tests, WithLease), {"library": staticmethod(library)})

if __name__ == "__main__":
    sql(holdfast.fence_schema(DIALECT))
    sql("CREATE TABLE item (n INTEGER)")
    unittest.main()
