"""Unpacks answers with the compiled part of the package msgpack, from version 1.0 on, if that is installed."""

import importlib
from collections.abc import Callable, Iterator
from typing import Any


def _find() -> Any:
    try:
        package: Any = importlib.import_module("msgpack")
        return importlib.import_module("msgpack._cmsgpack").Unpacker if package.version >= (1, 0) else None
    except (ImportError, AttributeError):
        return None


_Compiled = _find()
AVAILABLE = _Compiled is not None


class Unpacker:
    """Like msgpack.Unpacker of this package without an encoding."""

    def __init__(self, more: Callable[[], bytes]) -> None:
        self._more = more
        self._values = _Compiled(raw=True, strict_map_key=False, max_buffer_size=0, read_size=1 << 16)
        self.feed: Callable[[bytes], None] = self._values.feed

    def __iter__(self) -> Iterator[Any]:
        """Yields the values that have arrived whole."""
        values: Iterator[Any] = iter(self._values)
        return values

    def unpack(self) -> Any:
        """Returns the next value."""
        while True:
            for value in self._values:
                return value
            self.feed(self._more())
