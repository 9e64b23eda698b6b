from types import TracebackType

from ._holder import Holder


class Error(Exception):
    """The base of all errors of this package. ``code`` names the cause, as in the agent's API."""

    def __init__(self, message: str = "", code: str = "") -> None:
        super().__init__(message)
        self.code = code


class HeldError(Error):
    """Another owner held the lock for the whole of ``wait``."""

    holder: Holder | None = None
    """Who held the lock when a wait timed out, if that is known."""


class NotDueError(Error):
    """Another caller has run this tick or period, or is running it."""


class LostError(Error):
    """The lease has ended, so another owner may have the lock."""


class StaleError(LostError):
    """The database has seen a later holder's token, and has refused the transaction or the command."""


class UnavailableError(Error):
    """The agent or the store cannot serve the request."""


def shorten(error: BaseException) -> None:
    """Prepare an error that a public call has caught for that call's bare raise.

    An Error is expected, so it loses this package's inner frames, which would bury the program's.
    """
    if isinstance(error, Error) and (call := error.__traceback__):
        while call.tb_next and _is_own(call.tb_next):
            call.tb_next = call.tb_next.tb_next


class _ShortErrors:
    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if error is not None:
            shorten(error)


short_errors = _ShortErrors()
"""A block in a public call that shortens its errors."""


def _is_own(entry: TracebackType) -> bool:
    return bool(entry.tb_frame.f_globals.get("__name__", "").startswith(f"{__package__}."))
