"""Converts between an estimator's classes and a server's labels, which are texts."""

import re
from collections.abc import Callable, Sequence
from typing import Any

_INTEGER = re.compile(r"([-+]?(?:0|[1-9][0-9]{0,19}))(?:\.0*)?")  # a code such as 007 is text
_BOOLS = {"true": True, "false": False, "1": True, "0": False}


def _integer(label: str) -> int:
    match = _INTEGER.fullmatch(label)
    if match is None:
        raise ValueError(label)
    return int(match[1])


# By the name of a type.
_PARSERS: dict[str, Callable[[str], Any]] = {
    "int": _integer,
    "bool": lambda label: _BOOLS[label.lower()],
    "str": str,
    "float": lambda label: float(_integer(label)),
}


def type_name(classes: Sequence[Any]) -> str:
    """Returns the name of the type as which some classes are restored."""
    names = {type(each.item() if hasattr(each, "item") else each).__name__ for each in classes}
    if not names <= {"float", "int", "bool"}:
        return "str"
    return next((name for name in ("float", "int", "bool") if name in names), "str")


def parse(labels: Sequence[str], name: str) -> list[Any] | None:
    """Returns labels as classes of a type, or None unless each is a different value of it."""
    try:
        classes = [_PARSERS[name](label) for label in labels]
    except (KeyError, ValueError):
        return None
    return classes if len(set(classes)) == len(labels) else None


def infer(labels: Sequence[str]) -> list[Any]:
    """Returns labels as integers or bools if all look like these, as pandas would read them from CSV."""
    return parse(labels, "int") or parse(labels, "bool") or list(labels)
