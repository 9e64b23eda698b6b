"""FastAPI applications around api.py, which the test copies from the Python recipes.

Each has its own invoice, and is mounted at that number. They differ in their session dependency, and in
whether that comes before the login.
"""

import os
import pathlib
import sys
import types

from fastapi import Depends, FastAPI
from sqlalchemy import make_url, orm
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

DRIVERS = {"postgres": "postgresql+asyncpg", "mysql": "mysql+aiomysql"}
LOGIN, SESSION = "user=Depends(current_user)", "session=Depends(db)"

url = make_url(os.environ["DATABASE_URL"])
# The requests of a test are enough to take all connections.
engine = create_async_engine(
    url.set(drivername=DRIVERS[url.drivername], query={}), pool_size=2, max_overflow=0
)
sessions = async_sessionmaker(engine, expire_on_commit=False)


class Base(orm.DeclarativeBase):
    pass


class Invoice(Base):
    __tablename__ = "invoices"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    amount: orm.Mapped[int]


async def in_a_transaction():
    async with sessions.begin() as session:
        yield session


async def committed_at_the_end():
    async with sessions() as session:
        yield session
        await session.commit()


async def never_committed():
    async with sessions() as session:
        yield session


def application(db, parameters):
    from_db = Depends(db)

    async def current_user(number: int, session=from_db):
        return await session.get(Invoice, number)  # A check of its owner leaves it in the session.

    app = FastAPI()
    names = {"Invoice": Invoice, "app": app, "current_user": current_user, "db": db, "sessions": sessions}
    sys.modules["myapp"] = types.SimpleNamespace(**names)
    before, after = pathlib.Path("api.py").read_text().split(f"{LOGIN}, {SESSION}")
    exec(before + parameters + after, {})
    return app


site = FastAPI()
for dependency in (in_a_transaction, committed_at_the_end, never_committed):
    for order in (f"{LOGIN}, {SESSION}", f"{SESSION}, {LOGIN}"):
        mounted = [route for route in site.routes if route.name == "variant"]
        site.mount(f"/{len(mounted)}", application(dependency, order), "variant")
