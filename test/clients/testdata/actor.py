"""Carries out the steps of the scenarios. ../actor/actor.go describes the protocol."""

import os
import queue
import sys
import threading
from collections.abc import Callable
from typing import Any

import holdfast

CLASSES = {holdfast.HeldError: "held", holdfast.LostError: "lost", holdfast.NotDueError: "not_due"}
METHODS = {"read": "read_lock", "write": "write_lock", "permit": "semaphore"}
URL = os.environ["HOLDFAST_STORE"]
locks = holdfast if "HOLDFAST_AGENT" in os.environ else holdfast.connect(URL)


class WorkError(Exception):
    pass


def reply(*words: object) -> None:
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def describe(action: Callable[[], object], otherwise: str = "") -> str:
    try:
        return str(action() or otherwise)
    except holdfast.Error as error:
        words = [label for kind, label in CLASSES.items() if isinstance(error, kind) and label != error.code]
        return f"{' '.join([*words, error.code])}: {error!r}"
    except Exception as error:
        return f"{type(error).__name__}: {error!r}"


def make_lock(verb: str, name: str, words: list[str]) -> holdfast.Lock:
    options: dict[str, Any] = {}
    for word in words:
        key, _, value = word.partition("=")
        options[key] = int(value) if value.isdigit() else value.replace("_", " ") or True
    client = holdfast.connect(URL, release_at_exit=True) if options.pop("release_at_exit", False) else locks
    return getattr(client, METHODS.get(verb, verb))(name.split(",") if "," in name else name, **options)


def leader(name: str) -> str:
    found = locks.leader(name)
    return f"leader {found.value} {found.token}" if found else "nobody"


def again(lock: holdfast.Lock) -> None:
    with lock:
        pass


def hold(key: str, verb: str, name: str, options: list[str], orders: queue.SimpleQueue[str]) -> None:
    lock = make_lock(verb, name, options)
    with lock as lease:
        token = lease.tokens[name.split(",")[0]] if "," in name else lease.token
        reply(key, "granted", token, lease.attempt or "")
        while True:
            match orders.get():
                case "check":
                    reply(key, describe(lease.check, "valid"))
                case "await":
                    lease.ended.wait()
                    reply(key, describe(lease.check, "valid"))
                case "detach":
                    reply(key, describe(lambda: "detached " + lease.detach()))
                case "again":
                    reply(key, describe(lambda: again(lock), "ok"))
                case "fail":
                    raise WorkError("a message that may have secrets")
                case "interrupt":
                    return lease.mark_interrupted()
                case _:
                    return


def run(key: str, verb: str, name: str, options: list[str], orders: queue.SimpleQueue[str]) -> None:
    if verb == "leader":
        reply(key, describe(lambda: leader(name)))
    else:
        reply(key, describe(lambda: hold(key, verb, name, options, orders), "ok"))


reply("ready", os.getpid())
calls: dict[str, queue.SimpleQueue[str]] = {}
for line in sys.stdin:
    key, verb, *rest = line.split()
    if verb == "exit":
        break
    if key in calls:
        calls[key].put(verb)
    else:
        calls[key] = queue.SimpleQueue()
        threading.Thread(target=run, args=(key, verb, rest[0], rest[1:], calls[key]), daemon=True).start()
