"""Tells whether a block belongs to a generator, and whether that generator is running."""

import inspect
import sys
from types import FrameType

_GENERATOR = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR
_WRAPPERS = frozenset({"__enter__", "__aenter__", "enter_context", "enter_async_context"})


def owning_generator(frame: FrameType | None) -> int | None:
    """Identify the generator whose code the block encloses, if frame enters that block for one.

    A context manager enters a block for its caller, even if it is made from a generator.
    The result is an id, because a reference could keep an abandoned generator and its lock.
    """
    while frame:
        if frame.f_code.co_flags & _GENERATOR:
            if not _is_wrapper(frame.f_back):
                return id(frame)
        elif not _is_wrapper(frame):
            return None
        frame = frame.f_back
    return None


def _is_wrapper(frame: FrameType | None) -> bool:
    return frame is not None and frame.f_code.co_name in _WRAPPERS


def is_running(generator: int) -> bool:
    """Report whether the current code was called by a generator that owning_generator has identified."""
    frame: FrameType | None = sys._getframe(1)
    while frame and id(frame) != generator:
        frame = frame.f_back
    return frame is not None
