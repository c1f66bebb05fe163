"""Counts how often a model has learned each form of a value, judging by its columns."""

import collections
import functools
import re
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from . import _earlier, _nested

_MAX_COLUMNS = 1 << 15  # a model does not record further ones

_INDEX = re.compile(r"\[\d+\]")
_LAST_INDEXES = re.compile(r"(\[\d+\])+$")
_STEP = re.compile(r"\[\d+\]|/([^/\[]*)")  # to an element, or to a member with its name

_RESPELLED_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:|\d\d:\d\d:\d\d\.")
_SHORTENED_TIME = re.compile(r"^\d{4}-\d\d-\d\d$|:\d\d(\.\d+)?Z$|:\d\d\.(\d{1,2}|\d{4,5})(?!\d)")


class Counts(NamedTuple):
    """The numbers of learned data with each form."""

    present: int
    earlier: int


class Evidence:
    """The columns of a model, by the keys of the values from which they may come."""

    def __init__(self, columns: Sequence[Any]) -> None:
        """columns is the unconverted result of get_columns."""
        self._complete = len(columns) < _MAX_COLUMNS - 1  # some models use one to count all data
        self._scalars: dict[str, int] = {}
        self._arrays: dict[str, int] = {}  # those with a column for each element
        self._whole_arrays: dict[str, int] = {}  # those with one column, which includes nested arrays
        self._members: dict[str, dict[str, int]] = collections.defaultdict(dict)
        self._texts: dict[str, _Texts] = {}

        for key, kind, declared, count, _, _, _, frequent, *_ in columns:
            if count:
                self._add(_decode(key), _decode(kind), declared, count, frequent)
        self._entries = {key: sum(members.values()) for key, members in self._members.items()}

    def counts(self, key: str, change: _earlier.Change) -> Counts | None:
        """Returns the counts for a value, or None if the columns do not show them."""
        if change.kind == _earlier.TIME:
            texts = self._texts.get(without_indexes(key))
            if texts is not None:
                return texts.counts(change)
            return Counts(0, 0) if self._complete else None

        counts = self._count_keys(key, change)
        if not counts.present and "[" in key:  # the array may be longer than all learned ones
            first = self._count_keys(_INDEX.sub("[0]", key), change)
            counts = first if first.earlier >= counts.earlier else counts
        return counts if any(counts) or self._complete else None

    def _add(self, key: str, kind: str, declared: bool, count: int, frequent: Sequence[Any]) -> None:
        has_texts = kind in ("category", "text", "set")
        if has_texts:
            self._texts[key] = _Texts(count, frequent)
        if kind in ("set", "vector") or declared and has_texts:
            self._whole_arrays[key] = count
        else:
            self._scalars[key] = count

        for step in _STEP.finditer(key):
            parent, name = key[:step.start()], step[1]
            if name is None:
                self._arrays[parent] = max(self._arrays.get(parent, 0), count)
            else:
                members = self._members[parent]
                members[name] = max(members.get(name, 0), count)

    def _count_keys(self, key: str, change: _earlier.Change) -> Counts:
        members = self._members.get(key, {})
        entries = self._entries.get(key, 0)  # the rows of a map may have no name in common, so they add up
        as_array = max(self._arrays.get(key, 0), self._whole_arrays.get(without_indexes(key), 0))

        if change.kind == _earlier.STRUCT:
            return Counts(_most(members, change.present), as_array)
        if change.kind == _earlier.MAP:
            return Counts(entries, as_array)
        if change.kind == _earlier.MAP_KEYS:
            present, earlier = set(change.present), set(change.earlier)
            return Counts(_most(members, present - earlier), _most(members, earlier - present))
        if change.kind == _earlier.INTERVAL:
            # Both forms can end up in a set or vector, so only the columns of elements count.
            return Counts(self._scalars.get(key, 0), self._arrays.get(key, 0))

        fields = [members.get(name, 0) for name in change.earlier]
        return Counts(as_array or entries - sum(fields), max(fields))  # a large sparse vector is sent as a map


@functools.lru_cache(maxsize=1024)
def without_indexes(key: str) -> str:
    """Returns the key of the column for a string, which may be in an array."""
    return _LAST_INDEXES.sub("", key)


class _Texts:
    """The frequent values of a column of strings. A caller with the role query gets none."""

    def __init__(self, data: int, frequent: Sequence[Any]) -> None:
        self._frequent = {_decode(text): count for text, count in frequent}
        self._complete = sum(self._frequent.values()) >= data
        self._all_times: Counts | None = None

    def counts(self, time: _earlier.Change) -> Counts | None:
        same_time = Counts(_most(self._frequent, time.present), _most(self._frequent, time.earlier))
        if any(same_time):
            return same_time

        if self._all_times is None:
            shortened = sum(count for text, count in self._frequent.items() if _SHORTENED_TIME.search(text))
            full = sum(count for text, count in self._frequent.items() if _is_full_time(text))
            self._all_times = Counts(shortened, full)
        return self._all_times if any(self._all_times) or self._complete else None


def _is_full_time(text: str) -> bool:
    return _RESPELLED_TIME.match(text) is not None and _nested.short_time(text) != text


def _most(counts: dict[str, int], names: Iterable[str]) -> int:
    return max([counts.get(name, 0) for name in names], default=0)


def _decode(text: Any) -> str:
    return text.decode("utf-8", "surrogateescape") if isinstance(text, bytes) else str(text)
