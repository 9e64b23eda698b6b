"""A granted lease, as the program sees it, and its release."""

import asyncio
import datetime
import sys
import threading
from types import CodeType, FrameType
from typing import Any, Self

from ._agent import PATIENCE, Reply
from ._block import Block, enclosing
from ._call import Call
from ._clock import now
from ._ended import Ended
from ._errands import run_errand
from ._errors import Error, LostError, short_errors, shorten
from ._fence import Fence
from ._fence_sql import TABLE
from ._fork import notice_fork
from ._hold import Hold
from ._nested import Permits, refuse_to_end_shared
from ._redis import Argument, FencedCommand
from ._report import Event, emit, hooks, log, warn_once
from ._session import Loop, Session, complete
from ._statement import Statement, claim, result_begins_with, watched_exit
from ._store import Store

_RELEASE_TIMEOUT = PATIENCE + 2
_DROPPED = (
    "the lease on %s was dropped without a release, and is still renewed; "
    "use a with block, or keep the lease in a variable if it should last"
)
_UNCONFIRMED = "the release of %r was not confirmed: %s"
_UNRECORDED = "the outcome of %r was not confirmed, so its work may run again: %s"


class Lease:
    """The right to work under a lock for a limited time. A thread renews it until it is released."""

    tick: datetime.datetime | None = None
    """For a tick, the instant for which the run was scheduled."""
    attempt: int | None = None
    """For a tick or a period, 1 for its first run, 2 for the second, and so on."""
    ended: threading.Event
    """Set when the lease is lost or released. Use ``ended.wait(seconds)`` in place of a sleep."""
    _open: list[None] = []  # for a lease that a failed copy or an interrupt has left unfinished

    def __init__(
        self, store: Store, kind: str, adopted: bool = False, permits: Permits | None = None
    ) -> None:
        self._store, self._kind, self._permits = store, kind, permits
        # Until an adopter has passed a fence, a write with its token is that of the holder before it.
        self._unfenced_adopter = adopted
        self._clear()
        self._interrupted = False
        self._handle = ""  # set once it is detached; it is a secret
        self._in_block = False  # A block of a Lock has acquired it.
        self._block: Block | None = None  # set inside a with statement on the lease itself
        self._beginning: dict[int, Statement] = {}  # see claim
        self._call_site: tuple[CodeType, int] | None = None  # of acquire
        self._asked: dict[str, Session] = {}  # by ID, whatever the agent may have granted and not released
        self._over = False  # Its block has ended, although the holds may go on.
        self._user = object()
        self._open = [None]  # The one call that pops this item releases the lease.
        store.use(self._user)

    def _clear(self) -> None:
        self._holds: list[Hold] = []
        self._sessions: list[Session] = []  # one for each hold
        self._stopped: list[Hold] = []  # the holds that were valid to the end
        self.ended = self._ended = Ended(self._holds)

    def __repr__(self) -> str:
        holds = ", ".join(f"{hold.name!r} with token {hold.token}" for hold in self._holds)
        return f"<holdfast.Lease {holds}>"

    def __del__(self) -> None:
        if not self._open or not self._holds or sys.is_finalizing() or self._loss():
            return
        if self._call_site and result_begins_with(*self._call_site):  # An interrupt came before the block.
            run_errand(lambda: self._abandon(None))
        else:  # The renewals go on, because a program may mean to keep the lock until it exits.
            warn_once(_DROPPED % ", ".join(repr(hold.name) for hold in self._holds))

    @property
    def name(self) -> str:
        return self._only().name

    @property
    def token(self) -> int:
        """The fencing token. Pass it to the protected resource, which should reject smaller ones."""
        return self._only().token

    @property
    def tokens(self) -> dict[str, int]:
        """The fencing token of each name, for a lock on several."""
        return {hold.name: hold.token for hold in self._holds}

    def check(self) -> None:
        """Raise LostError if the lease has ended. This reads the clock and sends no request."""
        if loss := self._loss():
            raise loss

    def progress(self) -> None:
        """Restart a leader's progress_timeout, or raise LostError like check. This sends no request."""
        for hold in self._holds:
            hold.progress()
        self.check()

    def remaining(self) -> float:
        """Return for how many seconds the lease is valid without a renewal, or 0 if it has ended."""
        return 0.0 if self._loss() else max(0.0, min(hold.ends_at() for hold in self._holds) - now())

    def mark_interrupted(self) -> None:
        """Make a run whose block ends normally count as interrupted, so that another attempt may follow."""
        self._interrupted = True

    def fence(self, cursor: Any, *, table: str = TABLE) -> None:
        """Record the token in a transaction, as its first statement. Commit even if it only reads.

        Pass a Session or Connection of SQLAlchemy, a DB-API cursor, or a function that runs a statement
        and returns its rows. This raises StaleError if a later holder has been there, and else LostError
        if the lease has ended. The table must exist; see fence_schema.

        After any error, nothing of the transaction commits, so roll back. On PostgreSQL and under Django,
        a rollback to a savepoint from before the fence lets the rest commit. On MySQL, the library may
        instead report that its savepoint is gone. A cursor of sqlite3 is only rolled back, so a later write
        begins a new transaction.

        The code "invalid" means that there is no transaction or no table, or that the lease is a
        semaphore's. On MySQL, it can also mean that the server refuses savepoints, or that the fence
        follows another statement. A lease may repeat its own fence anywhere in the transaction.

        Fenced readers run one at a time. A read lease is checked only against writers, but locks the row
        too. On PostgreSQL above READ COMMITTED, and with MariaDB's innodb_snapshot_isolation, any
        concurrent fence can cause a serialization failure, so retry the transaction.

        All holders must use the same table, which Go's guard shares. The option table selects another than
        holdfast_fence, such as "app.tokens".

        The fence uses a Session's default database. With binds, pass
        session.connection(bind_arguments={"mapper": Invoice}), with the model that you will write; under
        asyncio, await that first. sqlite3 waits only 5 s for another transaction, unless connect has a
        timeout. asyncpg keeps at most about 150 of the fence's statements for each connection, and the
        other supported libraries keep none.
        """
        with short_errors:
            Fence(self, table).apply(cursor)

    async def fence_async(self, transaction: Any, *, table: str = TABLE) -> None:
        """Like fence, for asynchronous SQLAlchemy, a connection of asyncpg or psycopg, or a function."""
        with short_errors:
            await Fence(self, table).apply_async(transaction)

    def fence_redis(self, client: Any, command: str, key: str | bytes, *args: Argument) -> Any:
        """Run a command on one key through a client of redis-py, and return the reply as Redis sends it.

        Use it for reads too, and only for reads with a read lease. Instead of running the command, this
        raises LostError if the lease has ended, or StaleError if a later holder has used the key.
        A command that would use another key or database, such as RENAME or MOVE, is "invalid".

        The reply is that of a script: HGETALL gives a flat list, and SET gives OK. An integer is exact only
        below 2^53; beyond that, the call fails with the code "inexact" after the command has run. The
        command cannot block, and takes fewer than 8,000 arguments. If the library resends a command whose
        reply was lost, INCR can count twice, and StaleError can follow a first copy that has run.

        A read lease is checked only against writers. A lease on several names is "invalid", like a
        semaphore's; nest a lock for each name, always in the same order. On a cluster, a key with "}" needs
        a hash tag, or its tokens would be in another slot.
        """
        with short_errors:
            return FencedCommand(self, client, command, key, *args).run()

    async def fence_redis_async(self, client: Any, command: str, key: str | bytes, *args: Argument) -> Any:
        """Like fence_redis, for a client of redis.asyncio."""
        with short_errors:
            return await FencedCommand(self, client, command, key, *args).run_async()

    def release(self) -> None:
        """End a lease from Lock.acquire, and raise LostError if it was lost. Further calls do nothing."""
        with short_errors:
            complete(self._release_explicitly(None))

    async def release_async(self) -> None:
        """Like release, for a coroutine."""
        with short_errors:
            await self._release_explicitly(asyncio.get_running_loop())

    async def _release_explicitly(self, loop: Loop) -> None:
        if self._in_block:
            raise Error("this lease belongs to a block, whose end releases it", "invalid")
        if not self._open or self._over:
            return
        if self._block:
            refuse_to_end_shared(self)
        try:
            loss = await self._release(self._stop(), None, loop)
        except asyncio.CancelledError:  # The release outlasts it.
            raise
        except BaseException:
            run_errand(lambda: self._finish_release(None))
            raise
        if loss:
            raise loss

    def detach(self) -> str:
        """End the lease of a mutex but keep the lock, and return a secret handle for Client.adopt.

        Nothing renews the lock, which lasts for one TTL. A block then ends without a release. After an Error
        with the code "invalid", the lease continues. After any other, the lock is released or expires.
        Whoever has the handle can take or release the lock.
        """
        with short_errors:
            return complete(self._detach(None))

    async def detach_async(self) -> str:
        """Like detach, for a coroutine."""
        with short_errors:
            return await self._detach(asyncio.get_running_loop())

    async def _detach(self, loop: Loop) -> str:
        if self._handle:
            return self._handle
        self.check()
        refuse_to_end_shared(self)
        session, hold = self._sessions[0], self._holds[0]
        if self._kind != "mutex" or len(self._holds) > 1:
            raise Error("only the lease of a mutex with one name can be detached", "invalid")
        if not hold.grant.get("detachable"):
            raise Error("this store cannot detach a lock", "invalid")
        # Once the request is sent, another process may own the lock, so the lease must end first.
        if loss := self._stop("detached"):
            raise loss
        if not self._take():
            raise LostError(f"the lease on {hold.name!r} has ended: it was released", "released")
        self._asked.clear()
        codes: dict[Hold, str] = {}
        try:
            reply = await session.ask(Call({"op": "detach", "id": hold.id}, _RELEASE_TIMEOUT), loop)
            if not isinstance(handle := reply.get("handle"), str):
                raise session.agent.stranger(200)
            self._handle, codes[hold] = handle, "detached"
            return handle
        except BaseException as error:
            if isinstance(error, LostError):
                codes[hold] = error.code
            session.withdraw(hold.id, loop, detaching=True)
            raise
        finally:
            self._store.leave(self._user)
            self._emit_ends(codes)

    def _expect(self, statement: Statement, frame: FrameType) -> None:
        def abandon() -> None:
            statement.close()
            run_errand(lambda: self._abandon(None))

        self._beginning[id(frame)] = statement
        if not self._in_block and not self._block:
            statement.watch(abandon)  # until the block has begun

    def __enter__(self) -> Self:
        """Begin a block that releases the lease at its end, like a block of its lock."""
        with short_errors:
            self._enter(sys._getframe(1), None)
        return self

    @watched_exit
    def __exit__(
        self, kind: object, error: BaseException | None, traceback: object, statement: Statement | None = None
    ) -> None:
        block = self._block
        try:
            complete(self._exit(error, None))
        except BaseException as failure:
            if block:
                block.finish_exit(error)
            shorten(failure)
            raise

    async def __aenter__(self) -> Self:
        with short_errors:
            self._enter(sys._getframe(1), asyncio.get_running_loop())
        return self

    @watched_exit
    async def __aexit__(
        self, kind: object, error: BaseException | None, traceback: object, statement: Statement | None = None
    ) -> None:
        block = self._block
        try:
            await self._exit(error, asyncio.get_running_loop())
        except asyncio.CancelledError:  # The release outlasts it.
            raise
        except BaseException as failure:
            if block:
                block.finish_exit(error)
            shorten(failure)
            raise

    def _enter(self, frame: FrameType, loop: Loop) -> None:
        if self._in_block or self._block:
            if statement := claim(self._beginning, frame):
                statement.close()
            raise Error("this lease belongs to a block already", "invalid")
        block = None
        try:
            block = Block(self, claim(self._beginning, frame))
            block.enter(frame, loop)
            self._block = block
        except BaseException:
            if block:
                block.discard(loop)
            else:
                self._abandon(loop)
            raise

    async def _exit(self, error: BaseException | None, loop: Loop) -> None:
        block, self._block = self._block, None
        if block:
            await block.exit(error, loop)

    def _only(self) -> Hold:
        if len(self._holds) > 1:
            raise Error("this lease has several names; use lease.tokens", "invalid")
        return self._holds[0]

    def _add(self, session: Session, hold: Hold) -> None:
        self._sessions.append(session)
        self._holds.append(hold)
        hold.on_loss = self._ended.lose
        if tick := hold.grant.get("tick"):
            self.tick = datetime.datetime.fromisoformat(tick)
        self.attempt = hold.grant.get("attempt")
        session.renewer.add(hold)

    def _loss(self) -> LostError | None:
        for hold in self._holds:
            if loss := hold.loss():
                return loss
        if self._over:
            return LostError(f"the lease on {self._holds[0].name!r} has ended: it was released", "released")
        return None

    def _inherited(self) -> bool:
        return bool(self._holds) and self._holds[0].inherited()

    def _stop(self, how: str = "released") -> LostError | None:
        """End the lease because its work has ended, and return its loss if that came first."""
        if self._inherited():
            notice_fork()
            return self._loss()
        loss = None
        for session, hold in zip(self._sessions, self._holds, strict=False):
            if not hold.loss() and hold.end(f"it was {how}", how, lost=False):
                self._stopped.append(hold)
            elif hold not in self._stopped:
                loss = loss or hold.loss()
            session.renewer.remove(hold)
        self.ended.set()
        return loss

    def _take(self) -> bool:
        """Report whether this call is the one that must release the lease."""
        try:
            self._open.pop()
        except IndexError:
            return False
        return not self._inherited()

    def _is_unreleased(self) -> bool:
        if self._inherited():
            return False
        return bool(self._open or self._asked) or self._store.has(self._user)

    def _end_for_program(self) -> None:
        """Let the lease seem released, so that its work stops, but go on renewing the holds."""
        self._over = True
        self.ended.set()

    def _withdraw(self, key: str, loop: Loop) -> None:
        if session := self._asked.get(key):
            session.withdraw(key, loop)
            self._asked.pop(key, None)

    def _abandon(self, loop: Loop) -> None:
        """Give up a lease that no code has used."""
        self._stop()
        taken = self._take()
        if self._inherited():
            return
        try:
            for key in list(self._asked):
                self._withdraw(key, loop)
        finally:
            self._store.leave(self._user)
            if taken:
                self._emit_ends({})

    def _finish_release(self, error: BaseException | None) -> None:
        """Release the lease, or do what an interrupt has left of its release."""
        if self._inherited():
            return
        try:
            if self._open:
                complete(self._release(self._stop(), error, None))
            for key, session in self._asked.copy().items():
                session.release_again(key, self._report(error), _RELEASE_TIMEOUT)
                self._asked.pop(key, None)
        finally:
            self._store.leave(self._user)

    async def _release(
        self, loss: LostError | None, error: BaseException | None, loop: Loop
    ) -> LostError | None:
        """Tell the agent how the work has ended. Return the loss, or one that the agent knows of."""
        if not self._take():
            return loss
        try:
            return await self._release_holds(loss, error, loop)
        finally:
            self._store.leave(self._user)

    async def _start_again(self, loop: Loop) -> None:
        """Release the holds of a lease that no code has seen, and make it new."""
        try:
            await self._release_holds(self._stop(), None, loop)
        finally:
            self._clear()

    async def _release_holds(
        self, loss: LostError | None, error: BaseException | None, loop: Loop
    ) -> LostError | None:
        codes: dict[Hold, str] = {}
        left = list(zip(self._sessions, self._holds, strict=False))
        try:
            answered = await _release_together(left, loop)
            while left:
                session, hold = left.pop()
                try:
                    if self._kind == "once":
                        await self._record(session, hold, loss or error, _is_interrupt(error), loop)
                    elif hold in answered:
                        answered[hold].fields()
                    else:
                        await session.ask(Call(_release_of(hold, session), _RELEASE_TIMEOUT), loop)
                except Error as failure:
                    if failure.code in ("lost", "revoked", "max_hold"):
                        codes[hold] = failure.code
                        loss = LostError(f"the lease on {hold.name!r} has ended: {failure}", failure.code)
                    elif not loss:  # The work is done, and an error might make the program repeat it.
                        log.warning(_UNRECORDED if self._kind == "once" else _UNCONFIRMED, hold.name, failure)
                self._asked.pop(hold.id, None)
        finally:
            for _, hold in left:
                self._withdraw(hold.id, loop)
            self._ended.log_losses()
            self._emit_ends(codes)
        return loss

    async def _record(
        self, session: Session, hold: Hold, cause: BaseException | None, stopping: bool, loop: Loop
    ) -> None:
        """Release a run, and wait until its outcome is recorded or the agent has given up."""
        call = Call({"op": "release", "id": hold.id, "body": self._report(cause)}, _RELEASE_TIMEOUT)
        call.records = not stopping
        session.recording.add(hold.id)
        try:
            await session.ask(call, loop)
        except BaseException as error:
            if not isinstance(error, Error):
                log.warning(_UNRECORDED, hold.name, "the wait was interrupted, but the agent keeps trying")
            raise
        finally:
            if isinstance(call.result, Reply) and call.result.status != 503:
                session.recording.discard(hold.id)

    def _emit_ends(self, codes: dict[Hold, str]) -> None:
        for hold in self._stopped if hooks else ():
            code = codes.get(hold, "")
            lost = code not in ("", "detached")
            emit(Event("lost" if lost else "released", hold.name, now() - hold.began, hold.token, code))

    def _report(self, cause: BaseException | None) -> dict[str, str]:
        if cause is None or isinstance(cause, SystemExit) and not cause.code:
            return {"outcome": "interrupted" if self._interrupted else "succeeded"}
        outcome = "failed" if isinstance(cause, Exception) else "interrupted"
        return {"outcome": outcome, "details": type(cause).__name__}  # The message may contain secrets.


def current_lease() -> Lease:
    """Return the lease of the innermost block or decorated function."""
    for block in enclosing():
        return block.lease
    raise Error("this code does not run under a lock", "not_held")


async def _release_together(holds: list[tuple[Session, Hold]], loop: Loop) -> dict[Hold, Call]:
    """Return the finished releases of a list, which would otherwise take a round trip for each name."""
    if len(holds) < 2 or sys.is_finalizing():  # At exit, no thread could send for the caller.
        return {}
    latest = holds[-1][0]  # Any other is that of an agent that has ended.
    calls = {hold: Call(_release_of(hold, s), _RELEASE_TIMEOUT) for s, hold in holds if s is latest}
    await latest.ask_all(list(calls.values()), loop)
    return calls


def _release_of(hold: Hold, session: Session) -> dict[str, Any]:
    request: dict[str, Any] = {"op": "release", "id": hold.id}
    if hold.stalled() and "stall" in session.agent.features:
        request["body"] = {"no_progress": True}
    return request


def _is_interrupt(error: BaseException | None) -> bool:
    """Report whether a block ends because its program or task was told to stop."""
    if isinstance(error, SystemExit):
        return bool(error.code)
    return error is not None and not isinstance(error, Exception)
