"""The types of arguments and results.

Each type has three methods. to_msgpack checks an argument and returns what to
pack; from_msgpack does the same for a result that was unpacked. convert is
like to_msgpack, but first converts what has an obvious meaning: dictionaries
to data and structs, integers to floats, and a single element to a list.
"""

import operator
from collections import abc
from numbers import Real
from typing import Any, Iterable, Iterator, Mapping, Tuple, TypeVar, Union

from . import _values
from .compat import binary_types, int_types, string_types

__all__ = [
    "check_type", "check_types", "int_types", "string_types", "binary_types",
    "TPrimitive", "TInt", "TFloat", "TBool", "TString", "TDatum", "TRaw", "TNullable", "TList", "TMap", "TTuple",
    "TUserDef", "TObject", "TEnum", "Struct", "Many",
]

_T = TypeVar("_T")

Many = Union[_T, Iterable[_T]]  # the hint of an argument that is a list or a single element


def describe(value: Any) -> str:
    """Returns a short description of a value of a wrong type."""
    text = repr(value)
    return "%s %s" % (type(value).__name__, text if len(text) <= 40 else text[:37] + "...")


def check_type(value: Any, kind: Any) -> None:
    if not isinstance(value, kind):
        names = " or ".join(t.__name__ for t in (kind if isinstance(kind, tuple) else (kind,)))
        raise TypeError("want %s, got %s" % (names, describe(value)))


def check_types(value: Any, kinds: Tuple[type, ...]) -> None:
    check_type(value, tuple(kinds))


class _Type:
    def to_msgpack(self, m: Any) -> Any:
        return m

    def from_msgpack(self, m: Any) -> Any:
        return m

    def convert(self, m: Any) -> Any:
        return self.to_msgpack(m)

    def single(self, m: Any) -> bool:
        """Returns whether the value is an element and not a list of them."""
        return False


class TObject(_Type):
    """Any value."""


class TPrimitive(_Type):
    """A value of certain Python types."""

    def __init__(self, types: Tuple[type, ...]) -> None:
        self.types = types

    def to_msgpack(self, m: Any) -> Any:
        check_types(m, self.types)
        return m

    from_msgpack = to_msgpack


class TFloat(TPrimitive):
    def __init__(self) -> None:
        super().__init__((float,))

    def convert(self, m: Any) -> float:
        if not isinstance(m, Real):
            m = _values.plain(m)
        check_type(m, Real)
        return float(m)


class TBool(TPrimitive):
    def __init__(self) -> None:
        super().__init__((bool,))


class TRaw(TPrimitive):
    def __init__(self) -> None:
        super().__init__(binary_types)


class TInt(_Type):
    """An integer of a number of bytes."""

    def __init__(self, signed: bool, byts: int) -> None:
        bits = 8 * byts
        self.min, self.max = (-(1 << bits - 1), (1 << bits - 1) - 1) if signed else (0, (1 << bits) - 1)

    def to_msgpack(self, m: Any) -> int:
        check_types(m, int_types)
        if not self.min <= m <= self.max:
            raise ValueError("want an integer from %d to %d, got %d" % (self.min, self.max, m))
        return m

    from_msgpack = to_msgpack

    def convert(self, m: Any) -> int:
        return self.to_msgpack(operator.index(m) if hasattr(m, "__index__") else m)


class TString(_Type):
    def to_msgpack(self, m: Any) -> str:
        check_types(m, string_types)
        return m

    def from_msgpack(self, m: Any) -> str:
        return m.decode("utf-8", "surrogateescape") if isinstance(m, binary_types) else self.to_msgpack(m)

    def convert(self, m: Any) -> str:
        return self.to_msgpack(m if isinstance(m, str) else _values.name(m) or m)


class TDatum(_Type):
    datum: Any = None  # the class Datum, set by its module, which imports this one

    def to_msgpack(self, m: Any) -> Any:
        check_type(m, self.datum)
        return self.datum._to_send(m).to_msgpack()

    def from_msgpack(self, m: Any) -> Any:
        return self.datum.from_msgpack(m)

    def convert(self, m: Any) -> Any:
        return self.datum._to_send(m).to_msgpack()

    def single(self, m: Any) -> bool:
        if isinstance(m, tuple) and all(isinstance(each, (self.datum, abc.Mapping)) for each in m):
            return False  # even if it is a named tuple
        return isinstance(m, self.datum) or _values.row(m) is not None


class TNullable(_Type):
    """A value or None."""

    def __init__(self, type: Any) -> None:
        self.type = type

    def to_msgpack(self, m: Any) -> Any:
        return None if m is None else self.type.to_msgpack(m)

    def from_msgpack(self, m: Any) -> Any:
        return None if m is None else self.type.from_msgpack(m)

    def convert(self, m: Any) -> Any:
        return None if m is None else self.type.convert(m)


class TList(_Type):
    def __init__(self, type: Any) -> None:
        self.type = type

    def to_msgpack(self, m: Any) -> list:
        check_types(m, (list, tuple))
        return [self.type.to_msgpack(element) for element in m]

    def from_msgpack(self, m: Any) -> list:
        check_types(m, (list, tuple))
        return [self.type.from_msgpack(element) for element in m]

    def convert(self, m: Any) -> list:
        if self.type.single(m):
            return [self.type.convert(m)]
        m = _values.rows(m)
        if isinstance(m, (str, bytes)) or not isinstance(m, abc.Iterable):
            check_type(m, list)
        return [self.type.convert(element) for element in m]


class TMap(_Type):
    def __init__(self, key: Any, value: Any) -> None:
        self.key = key
        self.value = value

    def to_msgpack(self, m: Any) -> dict:
        check_type(m, dict)
        return {self.key.to_msgpack(k): self.value.to_msgpack(v) for k, v in m.items()}

    def from_msgpack(self, m: Any) -> dict:
        check_type(m, dict)
        return {self.key.from_msgpack(k): self.value.from_msgpack(v) for k, v in m.items()}

    def convert(self, m: Any) -> dict:
        check_type(m, abc.Mapping)
        return {self.key.convert(k): self.value.convert(v) for k, v in m.items()}


class TTuple(_Type):
    """A fixed number of values."""

    def __init__(self, *types: Any) -> None:
        self.types = types

    def _members(self, m: Any) -> Iterator[Tuple[Any, Any]]:
        check_types(m, (tuple, list))
        if len(m) != len(self.types):
            raise TypeError("want %d elements, got %s" % (len(self.types), describe(m)))
        return zip(self.types, m)

    def to_msgpack(self, m: Any) -> list:
        return [t.to_msgpack(member) for t, member in self._members(m)]

    def from_msgpack(self, m: Any) -> tuple:
        return tuple([t.from_msgpack(member) for t, member in self._members(m)])

    def convert(self, m: Any) -> list:
        return [t.convert(member) for t, member in self._members(m)]


class TUserDef(_Type):
    """A struct, given as an object or as a list of its members."""

    def __init__(self, type: Any) -> None:
        self.type = type

    def to_msgpack(self, m: Any) -> Any:
        if isinstance(m, self.type):
            return m.to_msgpack()
        check_types(m, (self.type, list, tuple))
        return self.type.TYPE.to_msgpack(m)

    def from_msgpack(self, m: Any) -> Any:
        return self.type.from_msgpack(m)

    def convert(self, m: Any) -> Any:
        return self.type.TYPE.convert(self._tuple(m))

    def _tuple(self, m: Any) -> Any:
        if isinstance(m, self.type):
            m = tuple(m)
        elif isinstance(m, abc.Mapping):
            m = tuple(self.type(**m))
        check_type(m, (tuple, list, dict))
        return m

    def single(self, m: Any) -> bool:
        # The first member of every struct that is in lists of arguments is text or a number.
        return (isinstance(m, (self.type, abc.Mapping))
                or isinstance(m, (list, tuple)) and len(m) > 0
                and (isinstance(m[0], Real) or _values.name(m[0]) is not None))


class TEnum(_Type):
    """One of certain integers."""

    def __init__(self, values: Any) -> None:
        self.values = values

    def to_msgpack(self, m: Any) -> int:
        check_types(m, int_types)
        if m not in self.values:
            raise ValueError("want one of %s, got %d" % (self.values, m))
        return m

    from_msgpack = to_msgpack


class Struct:
    """The base class of structs. Iterating over one yields its members."""

    NAME = ""
    FIELDS: Tuple[str, ...] = ()
    TYPE: Any = None
    _OPTIONAL: Any = ()  # the names and types of the attributes that a result may have after its members

    def to_msgpack(self) -> list:
        return self.TYPE.to_msgpack(tuple(self))

    @classmethod
    def from_msgpack(cls, arg: Any) -> Any:
        required = len(cls.FIELDS)
        if isinstance(arg, (list, tuple)) and required < len(arg) <= required + len(cls._OPTIONAL):
            struct = cls.from_msgpack(arg[:required])
            for (name, kind), value in zip(cls._OPTIONAL, arg[required:]):
                setattr(struct, name, None if value is None else kind.from_msgpack(value))
            return struct
        return cls(*cls.TYPE.from_msgpack(arg))

    def __iter__(self) -> Iterator[Any]:
        return iter([getattr(self, field) for field in self.FIELDS])

    def __repr__(self) -> str:
        from .message_string_generator import MessageStringGenerator
        text = MessageStringGenerator()
        text.open(self.NAME)
        for field in self.FIELDS:
            text.add(field, getattr(self, field))
        text.close()
        return text.to_string()
