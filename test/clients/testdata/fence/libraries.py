"""Each Python library behind one interface, with its default settings, on the database in DATABASE_URL.

A library is a block that yields a function for its transactions, and a fence outside of any.
A transaction is a block that yields its fence, and a function that runs a statement.
"""

import contextlib
import functools
import inspect
import os
import types

import asyncpg
import psycopg
import sqlalchemy
from sqlalchemy import orm
from sqlalchemy.ext import asyncio as sqlalchemy_asyncio

URL = sqlalchemy.make_url(os.environ["DATABASE_URL"]).set(query={})
DIALECT = URL.drivername
SYNC_DRIVER, ASYNC_DRIVER = {
    "postgres": ("postgresql+psycopg", "postgresql+asyncpg"),
    "mysql": ("mysql+pymysql", "mysql+aiomysql"),
    "sqlite": ("sqlite", "sqlite+aiosqlite"),
}[DIALECT]


async def settle(result):
    return await result if inspect.isawaitable(result) else result


async def enter(stack, block):
    return (
        await stack.enter_async_context(block) if hasattr(block, "__aenter__") else stack.enter_context(block)
    )


def engine(driver=SYNC_DRIVER, **options):
    create = (
        sqlalchemy_asyncio.create_async_engine
        if "aio" in driver or "async" in driver
        else sqlalchemy.create_engine
    )
    return create(URL.set(drivername=driver), **options)


@contextlib.asynccontextmanager
async def with_sqlalchemy(driver, form="session", **options):
    pool, autocommit = engine(driver, **options), engine(driver, isolation_level="AUTOCOMMIT")
    asynchronous = isinstance(pool, sqlalchemy_asyncio.AsyncEngine)
    sessions = sqlalchemy_asyncio.async_sessionmaker if asynchronous else orm.sessionmaker

    @contextlib.asynccontextmanager
    async def transaction(pool=pool):
        async with contextlib.AsyncExitStack() as stack:
            owner = await enter(stack, (sessions(pool) if form == "session" else pool).begin())
            target = owner.exec_driver_sql if form == "function" else owner
            yield (
                lambda lease: settle(lease.fence_async(target) if asynchronous else lease.fence(target)),
                lambda statement: settle(owner.execute(sqlalchemy.text(statement))),
            )

    async def outside(lease):
        async with transaction(autocommit) as (fence, _):
            await fence(lease)

    try:
        yield transaction, outside
    finally:
        await settle(pool.dispose())
        await settle(autocommit.dispose())


@contextlib.asynccontextmanager
async def with_asyncpg():
    @contextlib.asynccontextmanager
    async def transaction():
        async with pool.acquire() as connection, connection.transaction():
            yield lambda lease: lease.fence_async(connection), connection.execute

    async def outside(lease):
        async with pool.acquire() as connection:
            await lease.fence_async(connection)

    async with asyncpg.create_pool(os.environ["DATABASE_URL"]) as pool:
        yield transaction, outside


@contextlib.asynccontextmanager
async def with_async_psycopg(pipeline=False):
    @contextlib.asynccontextmanager
    async def transaction(autocommit=False):
        async with await psycopg.AsyncConnection.connect(
            os.environ["DATABASE_URL"], autocommit=autocommit
        ) as db:
            async with db.pipeline() if pipeline else contextlib.nullcontext():
                yield lambda lease: lease.fence_async(db), db.execute

    async def outside(lease):
        async with transaction(autocommit=True) as (fence, _):
            await fence(lease)

    yield transaction, outside


@contextlib.asynccontextmanager
async def with_cursor(driver):
    """The program uses a driver's own connection, which SQLAlchemy only lends to it."""
    pool, autocommit = engine(driver), engine(driver, isolation_level="AUTOCOMMIT")

    @contextlib.asynccontextmanager
    async def transaction(pool=pool):
        def execute(statement):
            cursor = db.cursor()
            cursor.execute(statement)
            rows = cursor.fetchall() if cursor.description else None
            return settle(types.SimpleNamespace(all=lambda: rows))

        with contextlib.closing(pool.raw_connection()) as db:
            yield lambda lease: settle(lease.fence(db.cursor())), execute
            db.commit()

    async def outside(lease):
        async with transaction(autocommit) as (fence, _):
            await fence(lease)

    try:
        yield transaction, outside
    finally:
        pool.dispose()
        autocommit.dispose()


def on_sqlalchemy(*arguments, **options):
    return functools.partial(with_sqlalchemy, *arguments, **options)


LIBRARIES = {
    "SQLAlchemy": on_sqlalchemy(SYNC_DRIVER),
    "SQLAlchemyConnection": on_sqlalchemy(SYNC_DRIVER, "connection"),
    "AsyncSQLAlchemy": on_sqlalchemy(ASYNC_DRIVER),
    "AsyncSQLAlchemyConnection": on_sqlalchemy(ASYNC_DRIVER, "connection"),
}
if DIALECT != "sqlite":
    LIBRARIES["Function"] = on_sqlalchemy(SYNC_DRIVER, "function")
    LIBRARIES["AsyncFunction"] = on_sqlalchemy(ASYNC_DRIVER, "function")
    LIBRARIES["Cursor"] = functools.partial(with_cursor, SYNC_DRIVER)
if DIALECT == "mysql":
    LIBRARIES["ConnectorCursor"] = functools.partial(with_cursor, "mysql+mysqlconnector")
    LIBRARIES["Connector"] = on_sqlalchemy("mysql+mysqlconnector", connect_args={"raise_on_warnings": True})
if DIALECT == "postgres":
    LIBRARIES["Psycopg2Cursor"] = functools.partial(with_cursor, "postgresql+psycopg2")
    LIBRARIES["SQLAlchemyOnPsycopg2"] = on_sqlalchemy("postgresql+psycopg2")
    LIBRARIES["SQLAlchemyOnAsyncPsycopg"] = on_sqlalchemy("postgresql+psycopg_async")
    LIBRARIES["asyncpg"] = with_asyncpg
    LIBRARIES["AsyncPsycopg"] = with_async_psycopg
    LIBRARIES["AsyncPsycopgPipeline"] = functools.partial(with_async_psycopg, pipeline=True)
