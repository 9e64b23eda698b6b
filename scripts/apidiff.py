"""Print the incompatible changes between two versions of the Python client, and fail if there are any.

    apidiff.py OLD_SRC NEW_SRC

The API is the names in __all__ of the public modules, and the public members of their classes.
A parameter may accept more types than before, and a result may have fewer.
"""

import dataclasses
import importlib
import inspect
import pkgutil
import re
import sys
import typing
from collections.abc import Callable, Iterator
from inspect import Parameter
from types import UnionType
from typing import Any

Types = frozenset[str]

POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)
VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)
PROTOCOLS = ("__call__", "__enter__", "__exit__", "__aenter__", "__aexit__")


@dataclasses.dataclass
class Member:
    """A public name. The annotation of each parameter is its Types."""

    kind: str
    types: Types = frozenset()  # of an attribute or a result; empty if they are not declared
    bases: Types = frozenset()
    parameters: list[Parameter] = dataclasses.field(default_factory=list)


def alternatives(hint: object) -> Types:
    """Return the members of a union, without the private modules that define them."""
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin in (typing.Union, UnionType):
        return frozenset().union(*map(alternatives, arguments))
    if origin is typing.Literal:
        return frozenset(map(repr, arguments))
    text = f"{hint.__module__}.{hint.__qualname__}" if isinstance(hint, type) and not origin else str(hint)
    return frozenset([re.sub(r"\b(holdfast(\.\w+)?|builtins|collections\.abc|typing)\.", "", text)])


def hints(value: object) -> dict[str, Any]:
    # The client imports these two only for type checkers.
    return typing.get_type_hints(value, localns={name: getattr(typing, name) for name in ("Self", "Unpack")})


def describe_function(function: Callable[..., object], unbound: bool = False) -> Member:
    declared, parameters = hints(function), []
    for p in list(inspect.signature(function).parameters.values())[unbound:]:
        hint = declared.get(p.name, object)
        if p.kind == p.VAR_KEYWORD and typing.get_origin(hint) is typing.Unpack:
            (options,) = typing.get_args(hint)
            for name, option in hints(options).items():
                default = p.empty if name in options.__required_keys__ else ...
                parameters.append(
                    Parameter(name, p.KEYWORD_ONLY, default=default, annotation=alternatives(option))
                )
        else:
            parameters.append(p.replace(annotation=alternatives(hint)))
    kind = "a coroutine function" if inspect.iscoroutinefunction(function) else "a function"
    return Member(kind, alternatives(declared.get("return", object)), parameters=parameters)


def describe_class(path: str, cls: type[object]) -> Iterator[tuple[str, Member]]:
    yield (
        path,
        Member("a class", bases=frozenset(base.__name__ for base in cls.__mro__ if base.__name__[0] != "_")),
    )
    # Programs construct only values and errors. The other constructors take private arguments.
    if inspect.isfunction(cls.__init__) and (issubclass(cls, Exception) or dataclasses.is_dataclass(cls)):
        yield f"{path}.__init__", describe_function(cls.__init__, unbound=True)
    for base in reversed([base for base in cls.__mro__ if base.__module__.startswith("holdfast")]):
        assigned = re.findall(
            r"\bself\.([a-z]\w*)(?=(?:, self\.\w+)*(?:: [^=\n]+)? = )", inspect.getsource(base)
        )
        members = {name: Member("an attribute") for name in [*assigned, *vars(base)]}
        members |= {name: Member("an attribute", alternatives(hint)) for name, hint in hints(base).items()}
        for name, member in members.items():
            if name.startswith("_") and name not in PROTOCOLS:
                continue
            if isinstance(value := inspect.getattr_static(cls, name, None), property):
                member = Member("an attribute", alternatives(hints(value.fget).get("return", object)))
            elif inspect.isroutine(value):
                member = describe_function(getattr(cls, name), unbound=inspect.isfunction(value))
            yield f"{path}.{name}", member


def describe(source: str) -> dict[str, Member]:
    """Import the package from a folder, in place of any earlier one, and return its API by name."""
    for name in [name for name in sys.modules if name.partition(".")[0] == "holdfast"]:
        del sys.modules[name]
    sys.path.insert(0, source)
    modules = [
        m.name for m in pkgutil.iter_modules([f"{source}/holdfast"], "holdfast.") if "._" not in m.name
    ]
    api: dict[str, Member] = {}
    for module in map(importlib.import_module, ["holdfast", *modules]):
        for name in module.__all__:
            path, value = f"{module.__name__}.{name}", getattr(module, name)
            if isinstance(value, type):
                api.update(describe_class(path, value))
            else:
                api[path] = describe_function(value) if inspect.isroutine(value) else Member("an attribute")
    sys.path.remove(source)
    return api


def parameter_changes(old: list[Parameter], new: list[Parameter]) -> Iterator[str]:
    by_name = {p.name: p for p in new}
    for position, before in enumerate(old):
        if not (after := by_name.pop(before.name, None)):
            yield f"{before.name} was removed"
            continue
        widened = after.kind == Parameter.POSITIONAL_OR_KEYWORD and before.kind not in VARIADIC
        if after.kind != before.kind and not widened:
            yield f"{before.name} is now {after.kind.description}"
        elif before.kind in POSITIONAL and new.index(after) != position:
            yield f"{before.name} has moved"
        if before.default is not Parameter.empty and after.default is Parameter.empty:
            yield f"{before.name} is now required"
        elif before.default not in (Parameter.empty, ...) and after.default != before.default:
            yield f"{before.name} has another default"
        if (lost := before.annotation - after.annotation) and not after.annotation & {"object", "Any"}:
            yield f"{before.name} no longer accepts {', '.join(sorted(lost))}"
    for added in by_name.values():
        if added.default is Parameter.empty and added.kind not in VARIADIC:
            yield f"{added.name} is new and required"


def changes(old: Member, new: Member | None) -> Iterator[str]:
    if new is None:
        yield "removed"
    elif new.kind != old.kind:
        yield f"is no longer {old.kind}"
    else:
        yield from (f"is no longer a subclass of {base}" for base in sorted(old.bases - new.bases))
        if old.types:
            yield from (f"may now give {name}" for name in sorted(new.types - old.types))
        yield from parameter_changes(old.parameters, new.parameters)


def main(old_source: str, new_source: str) -> None:
    sys.dont_write_bytecode = True
    old, new = describe(old_source), describe(new_source)
    if found := [f"{name}: {change}" for name in old for change in changes(old[name], new.get(name))]:
        sys.exit("\n".join(found))


if __name__ == "__main__":
    main(*sys.argv[1:])
