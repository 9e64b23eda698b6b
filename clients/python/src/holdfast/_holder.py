"""Who holds a lock."""

import dataclasses
from typing import Any


@dataclasses.dataclass(frozen=True)
class Holder:
    """A holder of a lock. Only the kind is known if it uses another library."""

    kind: str
    host: str
    pid: int
    program: str
    label: str


def holder_from(fields: dict[str, Any]) -> Holder:
    """Return the holder in a reply of the agent."""
    return Holder(fields["kind"], fields["host"], fields["pid"], fields["program"], fields["label"])
