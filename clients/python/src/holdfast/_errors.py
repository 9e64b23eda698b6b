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
    """Prepare a caught error for a public call's own raise, which adds that call's frame again.

    An Error is expected, so it also loses this package's inner frames, which would bury the program's.
    """
    entry = error.__traceback__ and error.__traceback__.tb_next
    while entry and isinstance(error, Error) and _is_own(entry):
        entry = entry.tb_next
    error.__traceback__ = entry


def _is_own(entry: TracebackType) -> bool:
    return bool(entry.tb_frame.f_globals.get("__name__", "").startswith(f"{__package__}."))
