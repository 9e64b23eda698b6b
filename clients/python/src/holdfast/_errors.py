class Error(Exception):
    """The base of all errors of this package. ``code`` names the cause, as in the agent's API."""

    def __init__(self, message: str = "", code: str = "") -> None:
        super().__init__(message)
        self.code = code


class HeldError(Error):
    """Another owner held the lock for the whole of ``wait``."""


class NotDueError(Error):
    """Another caller has run this tick or period, or is running it."""


class LostError(Error):
    """The lease has ended, so another owner may have the lock."""


class StaleError(LostError):
    """The database has seen a later holder's token, and has refused the transaction or the command."""


class UnavailableError(Error):
    """The agent or the store cannot serve the request."""
