"""Runs the guide's example for SQLAlchemy, which is in example.py."""

import asyncio

import example
import libraries
from sqlalchemy import orm, text
from sqlalchemy.ext.asyncio import AsyncSession


class Base(orm.DeclarativeBase):
    pass


class Invoice(Base):
    __tablename__ = "invoices"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    amount: orm.Mapped[int]


async def main():
    example.Invoice = Invoice
    engine = libraries.engine(libraries.ASYNC_DRIVER)
    async with AsyncSession(engine, expire_on_commit=False) as session:
        cached = await session.get(Invoice, 42)  # This leaves a transaction open, as a login does.
        await session.execute(text("UPDATE invoices SET amount = amount + 100"))
        await example.add_fee(session, cached.id)
    await engine.dispose()


asyncio.run(main())
