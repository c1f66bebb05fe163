"""The datum: named text, numbers and bytes."""

from collections import abc
from typing import Any, Iterator, List, Mapping, Sequence, Tuple, Union

from . import _nested, _values
from .message_string_generator import MessageStringGenerator
from .types import TDatum, TFloat, TList, TRaw, TString, TTuple, describe


class _TNumber(TFloat):
    """A float, or a long integer."""

    def to_msgpack(self, m: Any) -> Any:
        return m if type(m) is int and type(_values.number(m)) is int else super().to_msgpack(m)

    from_msgpack = to_msgpack


class Datum:
    """Named text, numbers and bytes, the data that engines learn from.

    Iterating over a datum yields its names and values, so that dict(datum)
    turns it into a dictionary.
    """

    TYPE = TTuple(TList(TTuple(TString(), TString())),
                  TList(TTuple(TString(), _TNumber())),
                  TList(TTuple(TString(), TRaw())))

    def __init__(self, values: Mapping[str, Union[str, float]] = {}) -> None:
        self.string_values: List[Sequence] = []
        self.num_values: List[Sequence] = []
        self.binary_values: List[Sequence] = []
        for key, value in values.items():
            if isinstance(value, str):
                self.add_string(key, value)
            else:
                self.add_number(key, value)

    def add_string(self, key: str, value: str) -> None:
        _check(key, value, str)
        self.string_values.append([key, value])

    def add_number(self, key: str, value: float) -> None:
        _check(key, value, (float, int))
        self.num_values.append([key, _values.number(value)])

    def add_binary(self, key: str, value: bytes) -> None:
        _check(key, value, bytes)
        self.binary_values.append([key, value])

    @classmethod
    def of(cls, values: Union["Datum", Mapping[str, Any]]) -> "Datum":
        """Returns a datum of a dictionary that may hold others, as JSON does.

        {"user": {"age": 31}, "tags": ["a", "b"]} has the values user/age,
        tags[0] and tags[1]. True and False are the numbers 1 and 0, and None and
        NaN are left out. A named tuple, a dataclass, or a row of pandas, numpy or
        Spark can take the place of the dictionary.
        """
        if isinstance(values, cls):
            return values
        row = _values.row(values)
        if row is None:
            raise TypeError("a datum is a dictionary, not %s" % describe(values))
        datum = cls()
        for key, value in row.items():
            datum._add(key if type(key) is str else _values.name(key) or key, value)
        return datum

    def _add(self, key: str, value: Any) -> None:
        kind = type(value)
        if type(key) is not str:
            raise TypeError("the names in a datum are text, not %s" % describe(key))
        if kind is not str and kind is not float and kind is not int:
            value = _values.plain(value)
        if kind is str:
            self.string_values.append((key, value))
        elif isinstance(value, (float, int)):
            if value == value:
                self.num_values.append((key, value if kind is float else _values.number(value)))
        elif value is None:
            pass
        elif isinstance(value, str):
            self.string_values.append((key, str(value)))
        elif isinstance(value, (bytes, bytearray)):
            self.binary_values.append((key, bytes(value)))
        elif isinstance(value, abc.Mapping):
            for name, element in value.items():
                self._add("%s/%s" % (key, name), element)
        elif isinstance(value, (list, tuple)):
            _nested.warn_of_pairs(value, (str, bytes))
            for i, element in enumerate(value):
                if not isinstance(element, (float, str, int)):
                    element = _values.element(element)
                self._add("%s[%d]" % (key, i), element)
        else:
            raise TypeError("%s is %s, but a datum has text, numbers and bytes" % (key, describe(value)))

    def __iter__(self) -> Iterator[Tuple[str, Union[str, float, bytes]]]:
        for values in self.to_msgpack():
            for key, value in values:
                yield key, value

    def to_msgpack(self) -> Tuple[List[Sequence], List[Sequence], List[Sequence]]:
        return self.string_values, self.num_values, self.binary_values

    @staticmethod
    def from_msgpack(arg: Any) -> "Datum":
        datum = Datum()
        datum.string_values, datum.num_values, datum.binary_values = Datum.TYPE.from_msgpack(arg)
        return datum

    def __str__(self) -> str:
        text = MessageStringGenerator()
        text.open("datum")
        text.add("string_values", self.string_values)
        text.add("num_values", self.num_values)
        text.add("binary_values", self.binary_values)
        text.close()
        return text.to_string()

    __repr__ = __str__


DatumLike = Union[Datum, Mapping[str, Any]]

TDatum.datum = Datum


def _check(key: Any, value: Any, kinds: Any) -> None:
    if not isinstance(key, str):
        raise TypeError("the names in a datum are text, not %s" % describe(key))
    if not isinstance(value, kinds):
        raise TypeError("the value of %s cannot be %s" % (key, describe(value)))
