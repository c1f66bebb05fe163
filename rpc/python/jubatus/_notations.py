"""Asks the program how the times and numbers of a table are written, so that they are read as by jubatus learn."""

import collections
import itertools
import json
import math
import os
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from . import _modelfile, _process, program
from ._tables import Columns, Table, _parts
from .common import _values

_SAMPLE = 20000  # at most so many rows are examined, from all parts of a table
_DECISIVE = 100  # a column is not examined further if so many of its first values need no notation
_SMALLEST_TIME = 18264  # Excel's number for 1950; all other numbers for times are larger
_WRITTEN = re.compile(r"(?=.*\d).{1,64}")  # a text that may be a time or a number


def of(table: Table, columns: Columns, wanted: Callable[[str], bool], path: _modelfile.Path | None) -> dict[str, Any]:
    """Returns the declaration for each wanted key with times, or with numbers that are not plain.

    It is None for times in ISO 8601, which a model recognizes by itself. path is that of the program.
    Raises ValueError if a column is ambiguous.
    """
    def is_open(key: str) -> bool:
        return key not in table.categories and wanted(key)

    samples = {} if table.sparse else _sample(table, columns, is_open)
    # A period of pandas can be a year, whose text does not show that.
    found: dict[str, Any] = {key: {"kind": "time", "notation": "period", "guessed": True}
                             for key, values in samples.items() if _is_period(values[0])}
    unknown = {key: values for key, values in samples.items() if key not in found}
    if not unknown:
        return found

    with _process.TemporaryFolder() as folder:
        name = os.path.join(folder, "sample.jsonl")
        with open(name, "w", encoding="utf-8") as file:
            for values in itertools.zip_longest(*unknown.values()):
                print(json.dumps(dict(zip(unknown, values)), default=str), file=file)
        answer = json.loads(program._run(path, "notations", name))

    for key, example in answer["ambiguous"].items():
        raise ValueError('X does not show what %r in the column %r means. Write it in ISO 8601 or as a plain number, '
                         'or declare the column in config, as in {"kind": "time", "notation": "dmy"} or "category"'
                         % (example, key))
    for key, declaration in answer["columns"].items():
        is_iso = declaration["kind"] == "time" and "notation" not in declaration and isinstance(samples[key][0], str)
        found[key] = None if is_iso else declaration
    return found


def _sample(table: Table, columns: Columns, wanted: Callable[[str], bool]) -> dict[str, list[Any]]:
    """Returns values of the wanted keys that may need a notation. A table without any is not read to its end."""
    step = math.ceil(table.count / _SAMPLE)
    samples: dict[str, list[Any]] = collections.defaultdict(list)
    candidates: set[str] = set()
    ordinary: set[Any] = set()
    parts = _parts(table) if table.frame is not None else itertools.islice(_parts(table), 0, None, step)
    for part in parts:
        for column, values in part:
            if column in ordinary:
                continue
            name = columns._name(column)
            members = (member for value in itertools.islice(values, 0, None, step)
                       for member in _members(name, value))
            for key, value in members:
                samples[key].append(value)
                if _may_need_notation(value):
                    candidates.add(key)
                elif key == name and key not in candidates and _is_ordinary(samples[key]):
                    ordinary.add(column)
                    break
        if len(ordinary) == table.width:
            break
    return {key: samples[key] for key in sorted(candidates) if wanted(key)}


def _members(key: str, value: Any) -> Iterator[tuple[str, Any]]:
    """Yields the keys and the values that are sent for a value, except missing ones and the elements of lists."""
    if not _is_period(value):
        value = _values.plain(value)
    if isinstance(value, Mapping):
        for name, member in value.items():
            yield from _members("%s/%s" % (key, name), member)
    elif isinstance(value, str) or _is_period(value) or isinstance(value, (int, float)) and math.isfinite(value):
        yield key, value


def _may_need_notation(value: Any) -> bool:
    if isinstance(value, str):
        return bool(_WRITTEN.fullmatch(value))
    return _is_period(value) or value >= _SMALLEST_TIME


def _is_ordinary(first: list[Any]) -> bool:
    """Reports whether the first values of a column, none of which needs a notation, speak for the others."""
    is_measurement = isinstance(first[-1], float) and not first[-1].is_integer()
    return is_measurement or len(first) >= _DECISIVE


def _is_period(value: Any) -> bool:
    return type(value).__name__ == "Period" and "/" not in str(value)  # a week is written as two dates
