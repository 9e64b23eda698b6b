"""Recognizes a response whose body would be computed after the release.

Files and finished responses can look unread too, so only a generator that has not started counts.
"""

import inspect
import sys
from types import AsyncGeneratorType, FrameType, GeneratorType

# The attribute with the body, by the module and name of a response's class.
_BODIES = {
    ("starlette.responses", "Response"): "body_iterator",
    ("werkzeug.wrappers.response", "Response"): "response",
    ("django.http.response", "StreamingHttpResponse"): "_iterator",
}

# The variable with the program's iterator, by the module and name of a framework's generator around it.
_WRAPPERS = {
    ("starlette.concurrency", "iterate_in_threadpool"): "iterator",
    ("flask.helpers", "generator"): "gen",  # stream_with_context
}


def refuse_stream(function: object, result: object) -> None:
    """Raise TypeError if a function's result streams from a generator that has not started."""
    if _is_unstarted(_body(result)):
        raise TypeError(
            f"{getattr(function, '__qualname__', 'a locked function')} returned a stream that would run "
            "after the release; hold the lock while the response is sent, or if the data is ready, make the "
            "response outside the locked function; see "
            "https://github.com/holdfast-go/holdfast/blob/main/docs/recipes/python.md#stream-an-answer"
        )


def _body(result: object) -> object:
    if type(result) is tuple and result:  # Flask's views may add a status and headers.
        result = result[0]
        if type(result) is GeneratorType and "flask" in sys.modules:
            return result
    for base in type(result).__mro__:
        if attribute := _BODIES.get((getattr(base, "__module__", ""), base.__name__)):
            return vars(result).get(attribute)
    return None


def _is_unstarted(body: object) -> bool:
    frame: FrameType | None
    if isinstance(body, GeneratorType):
        frame, unstarted = body.gi_frame, inspect.getgeneratorstate(body) == inspect.GEN_CREATED
    elif isinstance(body, AsyncGeneratorType):
        frame, unstarted = body.ag_frame, inspect.getasyncgenstate(body) == inspect.AGEN_CREATED
    else:
        return False
    if frame and (variable := _WRAPPERS.get((frame.f_globals.get("__name__", ""), frame.f_code.co_name))):
        return _is_unstarted(frame.f_locals.get(variable))
    return unstarted
