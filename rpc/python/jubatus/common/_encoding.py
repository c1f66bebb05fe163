"""Encodes lists of data and examples. The bytes are those of types.TList.convert and msgpack.packb, but come sooner."""

import datetime
import functools
import itertools
import math
import struct
from collections import abc
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from ..msgpack import _array_header, _raw_header, packb
from . import _earlier, _forms, _values, _vectors
from ._frames import Coded, Column, Frame
from .datum import Datum
from .types import TDatum, TFloat, TList, TString, TUserDef, check_type

_FLOAT64 = 0xCB
_double = struct.Struct(">Bd").pack
_SHORT = 256  # headers are prepared for sizes below this
_RAW_HEADERS = [_raw_header(size) for size in range(_SHORT)]
_EXACT = 1e15  # smaller integers are sent as floats
_MAX_KEYS = 1 << 16

_NONE: type = type(None)
_NUMBERS = {float, int, bool, _NONE}
_PLAIN = _NUMBERS | {str}

_pair_starts: dict[str, bytes] = {}  # results of _pair_start


def _pair_start(key: Any) -> bytes:
    """Returns what precedes the value in a datum's pair."""
    start = _pair_starts.get(key)
    if start is not None:
        return start
    (name, _), = Datum.of({key: ""}).string_values
    start = b"\x92" + packb(name)
    if len(_pair_starts) >= _MAX_KEYS:
        _pair_starts.clear()
    if type(key) is str and len(key) < _SHORT:  # 1 and True are equal, but have different names
        _pair_starts[key] = start
    return start


def is_table(kind: Any) -> bool:
    """Reports whether an argument's type is a list of data, or of structs such as examples."""
    return isinstance(kind, TList) and isinstance(kind.type, (TDatum, TUserDef))


def rows(kind: Any, table: Any) -> Iterator[bytes]:
    """Yields the encoded elements of an argument whose type is a table."""
    element = kind.type
    if element.single(table):
        table = [table]
    frame = Frame.of(table) if isinstance(element, TDatum) else None
    if frame is not None:
        for part in frame.slices():
            yield from columns(frame.names, part)
        return
    table = _values.rows(table)
    if isinstance(table, (str, bytes)) or not isinstance(table, abc.Iterable):
        check_type(table, list)
    yield from map(datum, table) if isinstance(element, TDatum) else _structs(element, table)


def _structs(kind: Any, table: Iterable[Any]) -> Iterator[bytes]:
    members = kind.type.TYPE
    header = _array_header(len(members.types))
    encoders = [_encoder(member) for member in members.types]
    for row in table:
        if type(row) is not tuple or len(row) != len(encoders):
            row = [value for _, value in members._members(kind._tuple(row))]
        encoded = header
        for encode, value in zip(encoders, row):
            encoded += encode(value)
        yield encoded


def _encoder(kind: Any) -> Callable[[Any], bytes]:
    """Returns the function that encodes a member of a struct."""
    if type(kind) is TDatum:
        return datum

    def encode(value: Any) -> bytes:
        if type(kind) is TString and type(value) is str:
            return _text(value)
        if type(kind) is TFloat and type(value) is float:
            return _double(_FLOAT64, value)
        return packb(kind.convert(value))

    return encode


def _text(value: str) -> bytes:
    text = value.encode("utf-8", "surrogateescape")
    return _raw_header(len(text)) + text


def _text_pairs(start: bytes, values: list[str]) -> list[bytes]:
    """Returns a pair for each text, given the result of _pair_start."""
    texts = [value.encode("utf-8", "surrogateescape") for value in values]
    return [start + (_RAW_HEADERS[len(text)] if len(text) < _SHORT else _raw_header(len(text))) + text
            for text in texts]


def datum(row: Any) -> bytes:
    """Encodes anything that Datum.of takes."""
    if type(row) is not dict:
        vector = _vectors.floats(row) if _vectors.is_array(row) else None
        if vector:
            return b"\x93\x90%b%b\x90" % (_array_header(len(vector)), _vectors.layout(None, len(vector)).encode(vector))
        named = None if isinstance(row, Datum) else _values.row(row)
        if named is None:
            return packb(Datum._to_send(row))
        row = named
    texts: list[bytes] = []
    numbers: list[bytes] = []
    binaries: list[bytes] = []
    further = 0  # pairs beyond len(numbers), in which a whole vector is one element
    for key, value in row.items():
        kind = type(value)
        try:
            if kind is str:
                text = value.encode()
                texts.append(_pair_starts[key] + _RAW_HEADERS[len(text)] + text)
                continue
            if kind is float or kind is bool or kind is int and -_EXACT < value < _EXACT:
                if value == value:
                    numbers.append(_pair_starts[key] + _double(_FLOAT64, value))
                continue
        except (LookupError, UnicodeEncodeError):  # a new key, or a long or invalid text
            _pair_start(key)
        if value is None:
            continue
        vector = _vectors.floats(value) if type(key) is str else None
        if vector:
            numbers.append(_vectors.layout(key, len(vector)).encode(vector))
            further += len(vector) - 1
        else:
            other = Datum._to_send({key: value})
            texts += map(packb, other.string_values)
            numbers += map(packb, other.num_values)
            binaries += map(packb, other.binary_values)
    return b"".join([b"\x93", _array_header(len(texts)), *texts, _array_header(len(numbers) + further), *numbers,
                     _array_header(len(binaries)), *binaries])


def columns(names: Sequence[Any], table: Sequence[Column]) -> Iterator[bytes]:
    """Returns the data in the rows of at least one column."""
    texts: list[list[bytes]] = []
    numbers: list[_Column] = []
    for name, values in zip(names, table):
        if isinstance(values, Coded):
            distinct = _text_pairs(_pair_start(name), values.texts) + [b""]
            texts.append(list(map(distinct.__getitem__, values.codes)))
            continue
        if _vectors.is_array(next((value for value in values if value is not None), None)):
            return _row_by_row(names, table)
        column = _Column(name, values)
        if column.kinds <= _NUMBERS:
            numbers.append(column)
            continue
        pairs = column.texts()
        if pairs is None:  # a column with nested or mixed values
            return _row_by_row(names, table)
        texts.append(pairs)
    count = len(table[0])
    return map(b"\x93%b%b\x90".__mod__, zip(_lists(texts, count), _number_lists(numbers, count)))


def _row_by_row(names: Sequence[Any], table: Sequence[Column]) -> Iterator[bytes]:
    return (datum(dict(zip(names, row))) for row in zip(*table))


class _Column:
    """The values of a key in some rows."""

    def __init__(self, key: Any, values: list[Any]) -> None:
        self.start = _pair_start(key)
        self.values = values
        self.kinds = set(map(type, values))
        if not self.kinds <= _PLAIN:
            simplify: Callable[[Any], Any] = _values.plain
            if any(issubclass(kind, (datetime.time, tuple)) for kind in self.kinds):
                simplify = functools.partial(_learned_form, _values.name(key) or key)
            self.values = [value if type(value) in _PLAIN else simplify(value) for value in values]
            self.kinds = set(map(type, self.values))

    def texts(self) -> list[bytes] | None:
        """Returns the pairs, which are empty for missing values, or None unless all other values are texts."""
        if not self.kinds <= _PLAIN:
            return None
        distinct = set(self.values)
        texts = [value for value in distinct if type(value) is str]
        pairs = dict(zip(texts, _text_pairs(self.start, texts)))
        for value in distinct.difference(texts):
            if value is not None and value == value:
                return None
            pairs[value] = b""
        return list(map(pairs.__getitem__, self.values))

    def numbers(self) -> list[bytes]:
        """Returns the pairs of a column of numbers, which are empty for missing values."""
        return [b"" if value is None or value != value
                else self.start + _double(_FLOAT64, value) if -_EXACT < value < _EXACT
                else self.start + packb(_values.number(value))
                for value in self.values]

    def has_only_floats(self) -> bool:
        """Reports whether no value of a column of numbers is missing or a long integer."""
        if _NONE in self.kinds:
            return False
        if int in self.kinds and not -_EXACT < min(self.values) <= max(self.values) < _EXACT:
            return False
        return not math.isnan(sum(self.values))


def _learned_form(key: str, value: Any) -> Any:
    """Is like _values.plain, but a time of day or an interval gets the form that the model has learned."""
    present = _values.plain(value)
    if not isinstance(value, (datetime.time, tuple)) or type(present) not in _PLAIN:
        return present

    change = _earlier.change(value, present)
    return _earlier.form(value) if change and _forms.wants_earlier(key, change) else present


def _number_lists(numbers: list[_Column], count: int) -> Iterable[bytes]:
    """Returns the list of pairs for each of count rows, given the columns of numbers."""
    if not all(column.has_only_floats() for column in numbers):
        return _lists([column.numbers() for column in numbers], count)
    header = _array_header(len(numbers))
    layout = ">%ds" % len(header)
    fields: list[Iterable[Any]] = [itertools.repeat(header, count)]
    for column in numbers:
        layout += "%dsd" % (len(column.start) + 1)
        fields += itertools.repeat(column.start + bytes([_FLOAT64])), column.values
    return itertools.starmap(struct.Struct(layout).pack, zip(*fields))


def _lists(pairs: list[list[bytes]], count: int) -> Iterable[bytes]:
    """Returns the list of pairs for each of count rows, given those of each column."""
    if all(map(all, pairs)):
        return map(b"".join, zip(itertools.repeat(_array_header(len(pairs)), count), *pairs))
    return (_array_header(len(row) - row.count(b"")) + b"".join(row) for row in zip(*pairs))
