"""Prints the public names of the Python client in the given directory, one on each line.

Functions and classes are described under their own names, without their modules, so that
one can move to another module if the old one still imports it. Each argument has a line, so
that a new optional one only adds a line.
"""

import importlib
import inspect
import pkgutil
import sys
from types import ModuleType
from typing import Any, Iterator


def is_own(value: object) -> bool:
    """Reports whether the client defines a function or a class."""
    return str(getattr(value, "__module__", "")).split(".")[0] in ("jubatus", "msgpackrpc")


def is_plain(value: object) -> bool:
    return value is None or isinstance(value, (bool, int, float, str, bytes))


def describe_function(name: str, function: Any) -> Iterator[str]:
    required = []
    for position, p in enumerate(inspect.signature(function).parameters.values()):
        if p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD):
            yield f"{name} takes {'*' if p.kind == p.VAR_POSITIONAL else '**'}"
        elif p.default is p.empty:
            required.append(f"{p.name}=" if p.kind == p.KEYWORD_ONLY else p.name)
        else:
            default = repr(p.default) if is_plain(p.default) else "..."
            place = "" if p.kind == p.KEYWORD_ONLY else f" at {position}"
            yield f"{name} takes {p.name}={default}{place}"
    yield f"{name}({', '.join(required)})"


def describe_class(cls: type) -> Iterator[str]:
    for base in cls.__mro__[1:-1]:
        if not base.__name__.startswith("_") and (is_own(base) or issubclass(base, BaseException)):
            yield f"{cls.__name__} is a {base.__name__}"
    members = {name: value for base in reversed(cls.__mro__) if is_own(base) for name, value in vars(base).items()}
    for name, value in members.items():
        function = getattr(value, "__func__", value)  # of a static method or a class method
        is_special = name.startswith("__") and inspect.isfunction(function) and not name.startswith("__annotate")
        if name.startswith("_") and not is_special:
            continue
        if inspect.isfunction(function):
            yield from describe_function(f"{cls.__name__}.{name}", function)
        else:
            yield f"{cls.__name__}.{name}"


def describe_module(module: ModuleType) -> Iterator[str]:
    yield module.__name__
    for name, value in vars(module).items():
        is_definition = inspect.isclass(value) or inspect.isfunction(value)
        is_constant = name.isupper() and name != "TYPE_CHECKING"
        if name.startswith("_") or not (is_own(value) if is_definition else is_constant or name.endswith("Like")):
            continue
        yield f"{module.__name__}.{name}"
        if is_definition:
            yield from describe_class(value) if inspect.isclass(value) else describe_function(value.__name__, value)


def main() -> None:
    sys.path.insert(0, sys.argv[1])
    for name in "numpy", "sklearn.base", "sklearn.utils.validation":  # which jubatus.estimators imports
        sys.modules[name] = ModuleType(name)
    for name in "BaseEstimator", "ClassifierMixin", "RegressorMixin":
        setattr(sys.modules["sklearn.base"], name, type(name, (), {}))
    package = importlib.import_module("jubatus")
    names = [m.name for m in pkgutil.walk_packages(package.__path__, "jubatus.") if "._" not in m.name]
    for name in ["jubatus", "msgpackrpc", *names]:
        print("\n".join(describe_module(importlib.import_module(name))))


if __name__ == "__main__":
    main()
