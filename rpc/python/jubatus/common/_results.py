"""Converts long lists of results, one member at a time for all elements."""

import itertools
from typing import Any

from .types import Struct, TFloat, TList, TString, TUserDef

_FEW = 4  # values that are converted sooner one by one


def convert(kind: Any, result: Any) -> Any:
    """Returns the same as kind.from_msgpack(result), or None without a type."""
    if type(kind) is TList and type(result) is list:
        return _each(kind.type, result)
    return None if kind is None else kind.from_msgpack(result)


def _each(kind: Any, values: list[Any]) -> list[Any]:
    converted = _at_once(kind, values) if len(values) > _FEW else None
    return list(map(kind.from_msgpack, values)) if converted is None else converted


def _at_once(kind: Any, values: list[Any]) -> list[Any] | None:
    """Returns None if each value must be checked and converted alone."""
    found = set(map(type, values))
    if type(kind) is TFloat and found == {float}:
        return values
    if type(kind) is TString and found == {bytes}:
        texts = {value: kind.from_msgpack(value) for value in set(values)}
        return list(map(texts.__getitem__, values))
    if found != {list}:
        return None
    if type(kind) is TList:
        elements = _each(kind.type, list(itertools.chain.from_iterable(values)))
        ends = list(itertools.accumulate(map(len, values)))
        return [elements[start:end] for start, end in zip([0, *ends], ends)]
    if type(kind) is TUserDef and issubclass(kind.type, Struct) and set(map(len, values)) == {len(kind.type.FIELDS)}:
        members = [_each(member, [value[i] for value in values]) for i, member in enumerate(kind.type.TYPE.types)]
        return list(map(kind.type, *members))
    return None
