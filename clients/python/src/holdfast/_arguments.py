"""The checks of a program's arguments. The agent checks the limits that it and the store impose."""

import math
from collections.abc import Collection, Mapping
from typing import Any, Protocol, TypedDict

from ._errors import Error
from ._report import warn_once

NAME_NEEDED = 'the name must be a string, as in holdfast.lock("report")'


class LeaseOptions(TypedDict, total=False):
    """The options of a call that does not wait; see Client.lock."""

    ttl: float
    max_hold: float | None


class Options(LeaseOptions, total=False):
    """The options of every kind; see Client.lock."""

    wait: float | None


LEASE_OPTIONS = ("ttl", "max_hold")
OPTIONS = ("ttl", "wait", "max_hold")
_LEAST_PROGRESS_TIMEOUT = 0.1  # like the agent's limit for max_hold

_TYPES: dict[str, tuple[type | tuple[type, ...], str]] = {
    "ttl": ((int, float), "a number of seconds"),
    "wait": ((int, float), "a number of seconds"),
    "max_hold": ((int, float), "a number of seconds"),
    "progress_timeout": ((int, float), "a number of seconds"),
    "max_wait": ((int, float), "a number of seconds"),
    "every": ((int, float), "a number of seconds"),
    "fair": (bool, "True or False"),
    "limit": (int, "a finite whole number"),
    "permits": (int, "a finite whole number"),
    "attempts": (int, "a finite whole number"),
    "value": (str, "a string"),
    "schedule": (str, 'a cron expression, such as "0 3 * * *"; for a period, use once'),
}


def check_options(options: Mapping[str, object], known: tuple[str, ...]) -> None:
    for key, value in options.items():
        if key not in known:
            advice = (
                "call try_acquire" if key == "blocking" else f"use {', '.join(known[:-1])} or {known[-1]}"
            )
            raise TypeError(f"unknown option {key!r}; {advice}")
        if value is not None and not (isinstance(value, int | float) and math.isfinite(value)):
            raise TypeError(f"{key} must be a finite number of seconds, or None for the default")


def check_spec(spec: Mapping[str, Any]) -> None:
    """Refuse a value that no agent accepts, or that means something else than it seems to."""
    for key, value in spec.items():
        if value is None or key not in _TYPES:
            continue
        types, description = _TYPES[key]
        if not isinstance(value, types) or isinstance(value, bool) != (types is bool):
            raise Error(f"{key} must be {description}, but has the type {type(value).__name__}", "invalid")
        if isinstance(value, str):
            _warn_of_surrogates(key, value)
        elif key == "progress_timeout" and not _LEAST_PROGRESS_TIMEOUT <= spec[key] < math.inf:
            raise Error(f"{key} must be at least {_LEAST_PROGRESS_TIMEOUT}, or None for no limit", "invalid")
        elif spec[key] < 0:
            raise Error(f"{key} is negative; give {description}, or None for the default", "invalid")
        elif value == 0 and key in ("max_hold", "attempts"):  # The agent would take it for the default.
            raise Error(f"{key} is 0; give more, or leave it out for the default", "invalid")


def sorted_names(name: object, several: bool) -> list[str]:
    """Return the names in the order in which all clients take them, that of their UTF-8."""
    if isinstance(name, str):
        _warn_of_surrogates("the name", name)
        return [name]
    if isinstance(name, Mapping):
        raise TypeError("the name is a mapping; pass a string or a list of names")
    if not isinstance(name, Collection) or not all(isinstance(each, str) for each in name):
        raise TypeError(NAME_NEEDED)
    if not several:
        raise TypeError("only lock, read_lock and write_lock take several names")
    if not name:
        raise Error("the list of names is empty", "invalid")
    names = sorted(set(name))
    for each in names:
        _warn_of_surrogates("the name", each)
    return names


def queried_name(name: object) -> bytes:
    """Return the one name that a query is about."""
    if not isinstance(name, str):
        raise TypeError('the name must be one string, as in holdfast.holders("report")')
    return name.encode()  # For a member of an enumeration, str would give its identifier.


def _warn_of_surrogates(what: str, text: str) -> None:
    if not text.isascii():
        try:
            text.encode()
        except UnicodeEncodeError:
            warn_once(f"{what} {text!r} is not valid Unicode, so the agent replaces some of its characters")


class PydanticURL(Protocol):
    """A value such as a RedisDsn."""

    def unicode_string(self) -> str: ...


def store_url(url: object) -> str:
    if text := getattr(url, "unicode_string", None):
        url = text()
    if not isinstance(url, str):
        raise TypeError('the URL must be a string, as in holdfast.connect("redis://localhost")')
    if not url.strip():
        raise Error(
            "the URL is empty; give one such as redis://localhost, or sqlite: for this machine", "invalid"
        )
    return url.strip()
