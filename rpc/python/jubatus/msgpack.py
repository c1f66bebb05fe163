"""MessagePack as Jubatus uses it.

Text and bytes are the same type on the wire, as in the first version of
MessagePack: packing accepts both, and unpacking returns bytes unless it is
given an encoding. Text that is not valid UTF-8 survives a round trip.
"""

import contextlib
import struct
from typing import Any, Callable, Iterator, List, NoReturn, Optional

__all__ = ["packb", "unpackb", "Unpacker"]

version = (0, 4, 0)  # the version of the msgpack package whose format this is

_double = struct.Struct(">Bd").pack
_read_double = struct.Struct(">d").unpack_from


def packb(value: Any, **_: Any) -> bytes:
    """Returns the value as MessagePack.

    Objects of other types than Python's own are packed as what their method
    to_msgpack returns.
    """
    out = bytearray()
    append(out, value)
    return bytes(out)


def append(out: bytearray, value: Any) -> None:
    """Appends the value as MessagePack."""
    kind = type(value)
    if kind is str:
        _append_raw(out, value.encode("utf-8", "surrogateescape"))
    elif kind is float:
        out += _double(0xCB, value)
    elif kind is list or kind is tuple:
        size = len(value)
        if size < 16:
            out.append(0x90 | size)
        else:
            out += _header(0xDC, size)
        for element in value:
            append(out, element)
    elif value is None:
        out.append(0xC0)
    elif kind is bool:
        out.append(0xC3 if value else 0xC2)
    elif kind is int:
        _append_int(out, value)
    elif kind is bytes:
        _append_raw(out, value)
    elif kind is _Packed:
        out += b"".join(value)
    else:
        _append_other(out, value)


class _Packed(List[bytes]):
    """The parts of a value that is MessagePack already."""


def _append_other(out: bytearray, value: Any) -> None:
    if isinstance(value, dict):
        size = len(value)
        if size < 16:
            out.append(0x80 | size)
        else:
            out += _header(0xDE, size)
        for key, element in value.items():
            append(out, key)
            append(out, element)
    elif isinstance(value, (bytearray, memoryview)):
        _append_raw(out, bytes(value))
    elif hasattr(value, "to_msgpack"):
        append(out, value.to_msgpack())
    else:
        for base in (str, float, int, bytes, list, tuple):
            if isinstance(value, base):
                append(out, base(value) if base is not str else str.__str__(value))
                return
        raise TypeError("%s cannot be packed" % type(value).__name__)


def _append_raw(out: bytearray, value: bytes) -> None:
    size = len(value)
    if size < 32:
        out.append(0xA0 | size)
    else:
        out += _header(0xDA, size)
    out += value


def _raw_header(size: int) -> bytes:
    return _BYTES[0xA0 | size] if size < 32 else _header(0xDA, size)


def _array_header(size: int) -> bytes:
    return _BYTES[0x90 | size] if size < 16 else _header(0xDC, size)


def _append_int(out: bytearray, value: int) -> None:
    if 0 <= value < 0x80:
        out.append(value)
    elif -0x20 <= value < 0:
        out.append(value + 0x100)
    else:
        for kind, layout in _INTEGERS if value > 0 else _NEGATIVE:
            try:
                out += struct.pack(">B" + layout, kind, value)
                return
            except struct.error:
                continue
        raise OverflowError("%d has more than 64 bits" % value)


def _header(kind: int, size: int) -> bytes:
    """Returns the header of a string, list or map that is not short."""
    if size < 1 << 16:
        return struct.pack(">BH", kind, size)
    if size < 1 << 32:
        return struct.pack(">BI", kind + 1, size)
    raise ValueError("%d elements are too many for MessagePack" % size)


_BYTES = [bytes([value]) for value in range(256)]
_INTEGERS = ((0xCC, "B"), (0xCD, "H"), (0xCE, "I"), (0xCF, "Q"))
_NEGATIVE = ((0xD0, "b"), (0xD1, "h"), (0xD2, "i"), (0xD3, "q"))
_NUMBERS = {kind: struct.Struct(">" + layout) for kind, layout in
            _INTEGERS + _NEGATIVE + ((0xCA, "f"), (0xCB, "d"))}
_SIZES = {1: ">B", 2: ">H", 4: ">I"}
# The number of bytes of the size that follows.
_RAWS = {0xD9: 1, 0xDA: 2, 0xDB: 4, 0xC4: 1, 0xC5: 2, 0xC6: 4}
_ARRAYS = {0xDC: 2, 0xDD: 4}
_MAPS = {0xDE: 2, 0xDF: 4}
_CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}


def unpackb(data: bytes, encoding: Optional[str] = None, **_: Any) -> Any:
    """Returns the value that the data are the MessagePack of."""
    unpacker = Unpacker(_end, encoding)
    unpacker.feed(data)
    value = unpacker.unpack()
    if not unpacker.empty():
        raise ValueError("further data follow the value")
    return value


class _Incomplete(ValueError):
    """Data are missing."""


def _end() -> NoReturn:
    raise _Incomplete("the data end within a value")


class Unpacker:
    """Unpacks one value after another.

    Where data are missing, it calls more, which returns some or raises an
    exception. After an exception the rest of the data has no meaning.
    """

    def __init__(self, more: Callable[[], bytes], encoding: Optional[str] = None) -> None:
        self._more = more
        self._encoding = encoding
        self._data = b""
        self._at = 0
        self._fed: List[bytes] = []

    def feed(self, data: bytes) -> None:
        """Adds data without unpacking them."""
        self._fed.append(data)

    def empty(self) -> bool:
        """Returns whether all data have been unpacked."""
        return self._at == len(self._data) and not any(self._fed)

    def unpack(self) -> Any:
        """Returns the next value."""
        if self._at >= len(self._data):
            self._fill(1)
        kind = self._data[self._at]
        self._at += 1
        if kind < 0x80:
            return kind
        if kind < 0x90:
            return self._map(kind & 0x0F)
        if kind < 0xA0:
            return self._array(kind & 0x0F)
        if kind < 0xC0:
            return self._raw(kind & 0x1F)
        if kind >= 0xE0:
            return kind - 0x100
        if kind in _NUMBERS:
            layout = _NUMBERS[kind]
            return layout.unpack(self._take(layout.size))[0]
        if kind in _CONSTANTS:
            return _CONSTANTS[kind]
        if kind in _RAWS:
            return self._raw(self._size(_RAWS[kind]))
        if kind in _ARRAYS:
            return self._array(self._size(_ARRAYS[kind]))
        if kind in _MAPS:
            return self._map(self._size(_MAPS[kind]))
        raise ValueError("0x%02x begins no value that Jubatus uses" % kind)

    def __iter__(self) -> Iterator[Any]:
        """Yields the values that have arrived whole."""
        self._fill(0)
        ahead = Unpacker(_end, self._encoding)
        ahead._data = self._data
        with contextlib.suppress(_Incomplete):
            while True:
                value = ahead.unpack()
                self._at = ahead._at
                yield value

    def _array(self, size: int) -> list:
        """Returns the next values. It has shortcuts for those in scores, if they have arrived whole."""
        values = []
        for _ in range(size):
            data, at = self._data, self._at
            kind = data[at] if at + 32 <= len(data) else 0
            if kind == 0xCB:
                values.append(_read_double(data, at + 1)[0])
                self._at = at + 9
            elif 0x90 <= kind < 0xA0:
                self._at = at + 1
                values.append(self._array(kind - 0x90))
            elif 0xA0 <= kind < 0xC0 and not self._encoding:
                self._at = end = at + kind - 0x9F
                values.append(data[at + 1:end])
            else:
                values.append(self.unpack())
        return values

    def _map(self, size: int) -> dict:
        result = {}
        for _ in range(size):
            key = self.unpack()
            result[key] = self.unpack()
        return result

    def _raw(self, size: int) -> Any:
        value = self._take(size)
        return value.decode(self._encoding, "surrogateescape") if self._encoding else value

    def _size(self, width: int) -> int:
        return struct.unpack(_SIZES[width], self._take(width))[0]

    def _take(self, size: int) -> bytes:
        if self._at + size > len(self._data):
            self._fill(size)
        start = self._at
        self._at = start + size
        return self._data[start:self._at]

    def _fill(self, size: int) -> None:
        """Gets data until there are at least that many bytes."""
        parts = [self._data[self._at:]] + self._fed
        missing = size - sum(map(len, parts))
        while missing > 0:
            parts.append(self._more())
            missing -= len(parts[-1])
        self._data = b"".join(parts)
        self._at = 0
        self._fed = []
