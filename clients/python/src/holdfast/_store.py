"""Which agent serves a call, and its start."""

import contextlib
import os
import sys
from typing import NoReturn

from ._agent import Agent
from ._caller import flush
from ._errors import Error, UnavailableError
from ._fork import at_fork, notice_fork
from ._private import PrivateAgent
from ._session import Loop, Session, opened
from ._threads import Mutex, Task, in_background, locking

_HELLO_TIMEOUT = 7.0


class Store:
    """A store behind a private agent, or with a token, behind the shared agent at url.

    The private agent starts at the first call, is replaced if it dies, and stops when the last user has left.
    """

    def __init__(
        self, url: str, token: str | None = None, quiet: bool = False, label: str | None = None
    ) -> None:
        self._url, self._token, self._quiet, self._label = url, token, quiet, label
        self._folder: str | None = None
        self.max_wait: float | None = None  # set only for the store of a test
        self._users: set[object] = set()
        self._reset()

    def __reduce__(self) -> NoReturn:
        """Refuse to pickle or deep-copy whatever uses a store. That would include the URL's password."""
        raise TypeError(
            "a client from connect, its locks and any lease cannot be pickled or deep-copied; "
            "pass the store's URL and the lock's name, and call connect in the other process, "
            "or pass a lease's token or the handle from its detach"
        )

    def _reset(self) -> None:
        self._mutex = Mutex()  # guards _users and the fields below
        self.session: Session | None = None
        self._process: PrivateAgent | None = None
        self._greeted = False  # The session's agent has answered hello.
        self._opening: Task[Session] | None = None

    def label(self) -> str:
        """Return what operators should see with this store's locks."""
        return os.getenv("HOLDFAST_LABEL", "") if self._label is None else self._label

    def use(self, user: object) -> None:
        """Keep the agent until the user leaves. Every call that needs the agent begins here."""
        notice_fork()
        with locking(self._mutex):
            self._users.add(user)

    def leave(self, user: object, wait: bool = False) -> None:
        """Undo use. It is safe to repeat after an interrupt."""
        with locking(self._mutex):
            self._users.discard(user)
            if self._users or self._token is not None:
                return
            self._folder = None
            session, process = self._detach()
        if wait:
            _stop(session, process)
        elif session:
            with contextlib.suppress(RuntimeError):  # Without a thread, the agent ends with the program.
                in_background(lambda: _stop(session, process))

    def has(self, user: object) -> bool:
        return user in self._users

    def close(self) -> None:
        """Stop the agent although it has users, which ends their leases."""
        _stop(*self._detach())

    def _detach(self) -> tuple[Session | None, PrivateAgent | None]:
        with locking(self._mutex):
            parts = self.session, self._process
            self.session = self._process = None
            self._greeted = False
            return parts

    def after_fork(self) -> None:
        if self.session:
            self.session.agent.close(forked=True)
        if self._process:
            self._process.disown()
        self._reset()

    async def open(self, loop: Loop) -> Session:
        """Return the session with a live agent. Concurrent calls share one start, and its error."""
        while True:
            session = self.session
            if session and self._greeted and not session.agent.gone():
                return session
            opening = self._begin_opening()
            if loop:
                await opened(opening.done, loop)
            try:
                session = opening.result()
            except Error as error:  # The calls share it.
                raise type(error)(str(error), error.code) from None
            if self._token is None:  # A loop would never end with an agent that always dies.
                return session

    def _begin_opening(self) -> Task[Session]:
        def run() -> Session:
            self.use(run)
            try:
                return self._open()
            finally:
                self._opening = None
                self.leave(run)

        opening = Task(run)
        try:
            with locking(self._mutex):
                if (other := self._opening) and not sys.is_finalizing():
                    return other
                self._opening = opening
            opening.start()  # In the background, no interrupt can leave an agent half started.
        except BaseException:
            self._opening = None
            raise
        return opening

    def _open(self) -> Session:
        if self._process and self._process.agent.gone():
            self._bury()
        if not (session := self.session):
            if self._token is None:
                if self._url.lower().startswith("sqlite"):  # A relative path must not follow a chdir.
                    with contextlib.suppress(OSError):
                        self._folder = self._folder or os.getcwd()
                folder = self._folder if self._folder and os.path.isdir(self._folder) else None
                self._process = PrivateAgent(self._url, self.label(), folder)
            agent = self._process.agent if self._process else Agent(self._url, self._token or "")
            session = self.session = Session(agent)
        reply = session.agent.persist("POST", "/v1/hello", b"{}", _HELLO_TIMEOUT)
        if self._quiet:
            reply.body.pop("warnings", None)
        if reply.status != 404 and "version" not in reply.fields():
            raise session.agent.stranger(reply.status)
        if "features" not in reply.body:
            raise Error("the agent is too old for this client; upgrade the holdfast command", "invalid")
        session.agent.features = reply.body["features"]
        session.renewer.prepare()
        self._greeted = True
        return session

    def _bury(self) -> None:
        """Forget a dead agent. Its leases last until their deadlines, unless the store has died with it."""
        session, process = self._detach()
        if session and not self._url.lower().startswith("memory"):
            session.renewer.retire()
            session.agent.close()
            session = None
        _stop(session, process)


def _stop(session: Session | None, process: PrivateAgent | None) -> None:
    if session:
        flush()
        session.renewer.close()
        session.agent.close()
    if process and session and session.recording:
        process.dismiss()
    elif process:
        process.stop()


_stores: dict[tuple[str, str | None, str | None], Store] = {}
stand_ins: list[Store] = []  # In a test, the last one serves all calls.


def _after_fork() -> None:
    for store in [*_stores.values(), *stand_ins]:
        store.after_fork()


at_fork(_after_fork)


def store_at(url: str, token: str | None = None, label: str | None = None) -> Store:
    """A store records one label for each agent, so each label needs its own."""
    in_memory = url.lower().startswith("memory")  # Another agent would have other locks.
    key = url, token, None if in_memory else label
    return _stores.get(key) or _stores.setdefault(key, Store(url, token, label=label))


def default_store() -> Store:
    """Return the store that the environment names."""
    if address := os.getenv("HOLDFAST_AGENT", "").strip():
        return store_at(address, os.getenv("HOLDFAST_AGENT_TOKEN", "").strip())
    if url := os.getenv("HOLDFAST_STORE", "").strip():
        if not (store := store_at(url)).has(default_store):
            store.use(default_store)  # Nothing closes the module's functions.
        return store
    raise UnavailableError(
        "neither HOLDFAST_STORE nor HOLDFAST_AGENT is set; set HOLDFAST_STORE to a URL such as "
        "redis://localhost, or to sqlite: to lock only on this machine",
        "no_agent",
    )
