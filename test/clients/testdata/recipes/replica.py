"""A service around the recipes, which the test copies from their page. Their work happens in its backend."""

import asyncio
import logging
import os
import pathlib
import time
import urllib.request
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse, StreamingHttpResponse
from django.urls import path
from fastapi import FastAPI
from fastapi.responses import PlainTextResponse

import holdfast

ENDLESS_CHAT = 0
INNER_PERIOD = "lock:inner-period"

logging.basicConfig()
locks = holdfast.connect(os.environ["HOLDFAST_STORE"])
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
threads = ThreadPoolExecutor(50)


def backend(request: str) -> int:
    with opener.open(os.environ["BACKEND"] + request) as reply:
        if (body := reply.read().decode()) == "failed":
            raise RuntimeError(body)
    return int(body)


def answer(number: int) -> Iterator[str]:
    try:
        turns = backend("/read")
        yield "hello"
        while number == ENDLESS_CHAT:
            yield "." * 65536
            time.sleep(0.001)
        backend(f"/write/{turns + 1}")
    finally:
        backend(f"/closed/{number}")


async def answer_async(number: int) -> AsyncIterator[str]:
    parts = answer(number)
    try:
        for part in parts:
            yield part
            await asyncio.sleep(0)
    finally:
        parts.close()


def load(file: str, function: str, **own: object) -> Callable[..., Any]:
    """Run a block by itself, with the reader's own names, and return its function."""
    names: dict[str, Any] = {"holdfast": holdfast, "locks": locks, **own}
    exec(pathlib.Path(file).read_text(), names)
    return names[function]


def work(*_: object) -> None:
    backend("/work")
    with opener.open(os.environ["BACKEND"] + "/inner") as reply:
        name = reply.read().decode()
    if name:
        with locks.once(name, every=3600, wait=0) if name == INNER_PERIOD else locks.lock(name, wait=0):
            pass


def build_if_missing(*_: object) -> None:
    backend("/build-if-missing")


app, brief, wrapped = FastAPI(), FastAPI(), FastAPI()
app.mount("/brief", brief)
app.mount("/middleware", wrapped)
wrapped.mount("/brief", brief)
wrapped.middleware("http")(lambda request, call_next: call_next(request))
chat = load("chat.py", "chat", app=app, answer=answer_async)
load("chat.py", "chat", app=wrapped, answer=answer_async)
load("brief_chat.py", "chat", app=brief, answer=answer_async)

add_credit = load(
    "credit.py",
    "add_credit",
    read_credit=lambda _: backend("/read"),
    write_credit=lambda _, credit: backend(f"/write/{credit}"),
)
submit = load("submit.py", "submit", place_order=work)
poll_if_due = load("poller.py", "poll_if_due", poll_feed=work)
ensure = load("ensure.py", "ensure")
migrate = load("migrate.py", "migrate", apply_pending_migrations=build_if_missing)
preview = load("preview.py", "preview", render_if_missing=build_if_missing)
unsent: list[object] = []  # keeps the garbage collector from freeing a lock

RECIPES: dict[str, Callable[[], object]] = {
    "credit": lambda: add_credit(os.environ["EMAIL"], 1),
    "submit": lambda: submit(7),
    "import": load("importer.py", "import_unless_running", import_orders=work),
    "poll": lambda: poll_if_due(float(os.environ["PERIOD"])),
    "ensure": lambda: ensure(
        locks, "lock:entry", lambda: backend("/read") or None, lambda: backend("/build")
    ),
    "migrate": lambda: migrate(os.environ["HOLDFAST_STORE"]),
    "preview": lambda: preview(7),
    "unsent": lambda: unsent.append(asyncio.run(chat(ENDLESS_CHAT))),
}


@app.post("/{recipe}", response_class=PlainTextResponse)
async def call(recipe: str) -> str:
    try:
        return str(await asyncio.wrap_future(threads.submit(RECIPES[recipe])) or "done")
    except holdfast.UnavailableError:
        return "UnavailableError"
    except (holdfast.Error, RuntimeError) as error:
        return str(error)


def django_view(file: str) -> Callable[[object, int], StreamingHttpResponse]:
    locked_answer = load(file, "locked_answer", answer=answer)
    return lambda request, number: StreamingHttpResponse(locked_answer(number))


def leave_unsent(request: object) -> HttpResponse:
    unsent.append(django_view("wsgi_chat.py")(request, ENDLESS_CHAT))
    return HttpResponse("done")


settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"])
urlpatterns = [
    path("chats/<int:number>", django_view("wsgi_chat.py")),
    path("brief/chats/<int:number>", django_view("brief_wsgi_chat.py")),
    path("unsent", leave_unsent),
]
wsgi = get_wsgi_application()
