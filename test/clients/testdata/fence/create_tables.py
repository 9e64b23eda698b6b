"""Creates a fence's table through each library, and names it after the library."""

import asyncio
import os

import asyncpg
import django
import psycopg
import sqlalchemy
from django.conf import settings
from django.db import connection, migrations
from libraries import URL

import holdfast

with psycopg.connect(os.environ["DATABASE_URL"]) as db:
    db.execute(holdfast.fence_schema("postgres", "psycopg"), prepare=True)

with sqlalchemy.create_engine(URL.set(drivername="postgresql+psycopg")).begin() as db:
    db.execute(sqlalchemy.text(holdfast.fence_schema("postgres", "sqlalchemy")))


async def through_asyncpg():
    db = await asyncpg.connect(os.environ["DATABASE_URL"])
    await db.fetch(holdfast.fence_schema("postgres", "asyncpg"))
    await db.close()


asyncio.run(through_asyncpg())

database = {"NAME": URL.database, "HOST": URL.host, "PORT": URL.port, "USER": URL.username}
settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **database}})
django.setup()
with connection.schema_editor() as editor:
    operation = migrations.RunSQL(holdfast.fence_schema("postgres", "django"))
    operation.database_forwards("shop", editor, None, None)
