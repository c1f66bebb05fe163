"""The values that clients before 1.6.0 sent under other keys or in another spelling, and their earlier form."""

import datetime
import functools
from collections import abc
from typing import Any, NamedTuple

from . import _nested, _values

# The kinds of changes, with the earlier and the present form of the key k.
STRUCT = "struct"  # k[0] and k/name
MAP = "map"  # k[0][0] and k/name
MAP_KEYS = "map keys"  # k/True and k/true
VECTOR = "vector"  # k/values[0] and k[0]
INTERVAL = "interval"  # k[0] and k
TIME = "time"  # the texts 2024-05-01T00:00:00 and 2024-05-01


class Change(NamedTuple):
    """How the two forms of a value differ. The tuples have the names of its members, or the text of a time."""

    kind: str
    present: tuple[str, ...] = ()
    earlier: tuple[str, ...] = ()


@functools.lru_cache(maxsize=256)
def may_change(kind: type) -> bool:
    """Reports whether values of a type can have two forms."""
    if kind.__name__ in ("datetime64", "void", "record"):  # of numpy
        return True
    return kind is not tuple and issubclass(kind, (tuple, abc.Mapping, datetime.datetime, datetime.time))


def change(value: Any, present: Any) -> Change | None:
    """Returns None if a value has only one form, apart from its members. present is the result of plain or element."""
    if isinstance(value, _nested.Map):
        if isinstance(value.source, list):
            return Change(MAP)
        names = tuple(map(str, value.source))
        return None if names == tuple(value) else Change(MAP_KEYS, tuple(value), names)

    if present is value:
        return None
    if isinstance(present, str):
        text = _text(value)
        return None if text == present else Change(TIME, (present,), (text,))
    if isinstance(present, float):
        return Change(INTERVAL)
    if isinstance(value, abc.Mapping):
        return Change(VECTOR, earlier=tuple(value))
    return Change(STRUCT, tuple(present)) if isinstance(present, dict) else None


def form(value: Any) -> Any:
    """Returns a copy in lists, dictionaries and simple values, which is sent as earlier clients sent the value."""
    if value is None or type(value) in (str, float, int):
        return value
    if isinstance(value, (list, tuple)):
        return [form(element) for element in value]
    if isinstance(value, _nested.Map):
        return form(value.source)
    if isinstance(value, abc.Mapping):
        members = {str(name): form(member) for name, member in value.items()}
        members.setdefault("", None)  # with a further member, the struct of a Spark vector is not recognized
        return members
    if isinstance(value, datetime.time):
        return value.isoformat()
    if _values._fields(value) and value.ndim == 0:  # a record of numpy
        return form(value.item())

    simple = _values.plain(value)
    return simple if simple is value else form(simple)


def _text(time: Any) -> str:
    return time.isoformat() if isinstance(time, (datetime.datetime, datetime.time)) else str(time)
