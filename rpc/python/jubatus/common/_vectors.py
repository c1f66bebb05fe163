"""Converts and encodes all numbers of a vector at once, which is many times faster than one by one."""

import functools
import math
import struct
from typing import Any

from ..msgpack import packb

_SHORTEST = 16  # with fewer elements, a new layout can cost more than it saves
_MAX_CACHED_SIZE = 8192
_MAX_CACHED_KEY = 256
_EXACT = 1e15  # larger integers keep their digits, so they are not sent as floats


def is_array(value: Any) -> bool:
    """Reports whether a value is a one-dimensional numpy array of numbers."""
    return type(value).__name__ in ("ndarray", "memmap") and value.ndim == 1 and value.dtype.kind in "biuf"


def floats(value: Any) -> list[float] | None:
    """Returns the elements of a vector, or None unless each of them is sent as a float."""
    if is_array(value):
        value = value.tolist()
    if type(value) not in (list, tuple) or len(value) < _SHORTEST:
        return None

    kinds = set(map(type, value))
    if not all(map(_is_number, kinds)):
        return None

    numbers: list[float] = list(value if kinds == {float} else map(float, value))
    has_long_integers = int in kinds and max(map(math.fabs, numbers)) >= _EXACT
    return None if has_long_integers or math.isnan(sum(numbers)) else numbers


def _is_number(kind: type) -> bool:
    if kind.__module__ == "numpy":
        return kind.__name__ in ("float16", "float32", "float64")
    return kind in (float, int, bool)


class Layout:
    """What all vectors with one key and size have in common. Without a key, the indexes are the names."""

    def __init__(self, key: str | None, size: int) -> None:
        self.names = [str(i) if key is None else "%s[%d]" % (key, i) for i in range(size)]
        self._starts: list[bytes] = []  # what precedes the eight bytes of the number in each pair
        self._format: struct.Struct | None = None

    def encode(self, numbers: list[float]) -> bytes:
        """Returns the pairs of a vector, one after the other."""
        if self._format is None:
            self._starts = [b"\x92" + packb(name) + b"\xcb" for name in self.names]
            self._format = struct.Struct(">" + "".join(["%dsd" % len(start) for start in self._starts]))

        fields: list[Any] = [None] * (2 * len(numbers))
        fields[::2] = self._starts
        fields[1::2] = numbers
        return self._format.pack(*fields)


_cached_layout = functools.lru_cache(maxsize=32)(Layout)


def layout(key: str | None, size: int) -> Layout:
    """Returns a layout, which is reused unless it is large."""
    if size > _MAX_CACHED_SIZE or len(key or "") > _MAX_CACHED_KEY:
        return Layout(key, size)
    return _cached_layout(key, size)
