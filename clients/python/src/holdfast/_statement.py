"""Notices that a with statement has ended although its __exit__ has not run.

Python runs a pending signal handler at the first instruction of a function, where no try can catch its
exception. But a statement keeps the result of its look-up of __exit__ for exactly as long as it runs. So each
statement gets an object of its own, and has ended once nothing else refers to that.

A finalizer would not do, because the garbage collector calls it before an abandoned generator's cleanup.
"""

import atexit
import dis
import functools
import inspect
import sys
from collections.abc import Callable
from types import CodeType, MethodType
from typing import Any, cast

from ._errands import await_errands
from ._fork import at_fork, notice_fork
from ._green import Job


def _opcodes(names: str) -> frozenset[int]:
    return frozenset(dis.opmap[name] for name in names.split() if name in dis.opmap)


_COUNTS_REFERENCES = sys.implementation.name == "cpython"
_WITH = _opcodes("LOAD_SPECIAL" if _COUNTS_REFERENCES else "")
_PREFIXES = _opcodes("EXTENDED_ARG")
_PASSING_ON = _PREFIXES | _opcodes("CACHE COPY END_SEND JUMP_BACKWARD_NO_INTERRUPT RESUME YIELD_VALUE")

_watched: dict[Statement, Job] = {}
at_fork(_watched.clear)


class Statement:
    """One execution of a with statement on owner."""

    __slots__ = ("owner", "witness", "block")

    def __init__(self, owner: object) -> None:
        self.owner = owner
        self.witness: object = None  # what the statement refers to while it runs
        self.block: Any = None

    def _references(self) -> int:
        witness = self.witness
        count = sys.getrefcount(witness)
        return count if self.witness is witness else sys.maxsize

    def is_over(self) -> bool:
        return self._references() <= _UNUSED

    def watch(self, end: Job) -> None:
        """Let end_interrupted call end once the statement is over."""
        _watched[self] = end

    def close(self) -> None:
        """Stop watching, and break the cycles of references."""
        _watched.pop(self, None)
        self.owner = self.witness = self.block = None


def _count_unused() -> int:
    statement = Statement(None)
    statement.witness = object()
    return statement._references() if _COUNTS_REFERENCES else 0


_UNUSED = _count_unused()


def end_interrupted() -> None:
    """End the blocks whose statements are over. Any thread may call this."""
    for statement, end in _watched.copy().items():
        if statement.is_over():
            end()


@atexit.register
def _finish_releases() -> None:
    notice_fork()
    end_interrupted()
    await_errands()


def watched_exit[F: Callable[..., Any]](method: F) -> F:
    """Decorate __exit__ or __aexit__, which then gets the argument statement from a with statement.

    Before __enter__, the owner's _expect gets the same object and the statement's frame; see claim.
    """
    return cast(F, _Exit(method))


class _Exit:
    def __init__(self, method: Callable[..., Any]) -> None:
        self._method = method
        self._call = self._begin_awaited if inspect.iscoroutinefunction(method) else method

    def __call__(self, *arguments: object) -> object:
        """Tools that find this in the class, such as a mock's autospec, take it for the method."""
        return self._method(*arguments)

    def __get__(self, owner: Any, kind: object = None) -> object:
        if owner is None:
            return self._method
        frame = sys._getframe().f_back
        if not frame or _opcode(frame.f_code, frame.f_lasti, _PREFIXES) not in _WITH:
            return MethodType(self._method, owner)  # Other callers may drop it and look it up again.
        statement = Statement(owner)
        try:
            # A traceback would keep a local variable, or the self of a bound method.
            statement.witness = functools.partial(self._call, owner, statement=statement)
            owner._expect(statement, frame)
            return statement.witness
        except BaseException:
            statement.close()
            raise

    def _begin_awaited(self, *arguments: object, statement: Statement) -> object:
        """The statement now drops its __aexit__, and keeps the coroutine instead."""
        statement.witness = coroutine = self._method(*arguments, statement=statement)
        return coroutine


def claim(beginning: dict[int, Statement], frame: object) -> Statement | None:
    """Return the with statement for which frame has called __enter__. beginning has them by frame's id."""
    statement = beginning.pop(id(frame), None)
    return None if statement is None or statement.is_over() else statement


def result_begins_with(code: CodeType, offset: int) -> bool:
    """Report whether the call or the await at an offset passes its result straight to a with statement."""
    return _opcode(code, offset + 2, _PASSING_ON) in _WITH


def _opcode(code: CodeType, offset: int, skipped: frozenset[int]) -> int:
    instructions = code.co_code
    while instructions[offset] in skipped and offset + 2 < len(instructions):
        offset += 2
    return instructions[offset]
