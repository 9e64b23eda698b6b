"""The error for a stale token, which the fences for SQL and Redis share."""

from ._errors import StaleError

_EPOCH_SHIFT = 53


def stale_error(name: str, token: int, newest: int, record: str = "the table") -> StaleError:
    """Return the error for a token below newest. record says where the database keeps its tokens."""
    remedy = (
        f"acquire the lock again. If new leases are stale too, {record} has another counter's tokens: "
        "empty it in a test, or raise the epoch after a change of store"
    )
    if (epoch := newest >> _EPOCH_SHIFT) > token >> _EPOCH_SHIFT:
        remedy = f"other clients have moved to epoch {epoch}, so use their store's URL"
    problem = f"stale fencing token {token} for lock {name!r}: the database has seen {newest}"
    return StaleError(f"{problem}; {remedy}", "stale")
