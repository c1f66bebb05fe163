"""Asks the program how the times and numbers of a table are written, so that they are read as by jubatus learn."""

import collections
import datetime
import itertools
import json
import math
import os
import re
import warnings
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from . import _modelfile, _process, _zones, program
from ._tables import Columns, Table, _parts
from .common import _values

_MOST_ROWS, _FEWEST_ROWS = 20000, 1000  # of a sample, which comes from all parts of a table
_VALUES = 500000  # in a sample, unless that would have too few rows
_LONGEST = 100  # the rest of a text shows nothing about its notation
_DECISIVE = 100  # a column is not examined further if so many of its first values need no notation
_FEWEST_TIMES = 10  # fewer times of a stream from many zones often have one zone by chance
_SMALLEST_TIME = 18264  # Excel's number for 1950; all other numbers for times are larger
_WRITTEN = re.compile(r"(?=.*\d).{1,64}")  # a text that may be a time or a number


def of(table: Table, columns: Columns, wanted: Callable[[str], bool], path: _modelfile.Path | None) -> dict[str, Any]:
    """Returns the declaration for each wanted key with times, or with numbers that are not plain.

    It is None for times in ISO 8601 without a common zone, which a model recognizes by itself. path is that of the
    program. Raises ValueError if a column is ambiguous.
    """
    samples = {key: values for key, values in _sample(table, columns).items()
               if key not in table.categories and wanted(key)}
    if not samples:
        return {}

    answer = _ask(samples, path)
    for key, example in answer["ambiguous"].items():
        raise ValueError('X does not show what %r in the column %r means. Write it in ISO 8601 or as a plain number, '
                         'or declare the column in config, as in {"kind": "time", "notation": "dmy"} or "category"'
                         % (example, key))

    found: dict[str, Any] = answer["columns"]
    for key, values in samples.items():
        if _is_period(values[0]):  # it can be a year, whose text does not show that
            found[key] = {"kind": "time", "notation": "period", "guessed": True}
        if found.get(key, {}).get("notation") == "period" and len(values) < _FEWEST_TIMES and len(set(values)) == 1:
            del found[key]  # a few equal months may be a name
        if key not in found or found[key]["kind"] != "time":
            continue

        _choose_zone(found[key], key, values, answer["other_zones"].get(key))
        is_unix_time = isinstance(values[0], (int, float))
        if not is_unix_time and not found[key].keys() & {"notation", "zone"}:
            found[key] = None
    return found


def _ask(samples: Mapping[str, list[Any]], path: _modelfile.Path | None) -> Any:
    with _process.TemporaryFolder() as folder:
        name = os.path.join(folder, "sample.jsonl")
        with open(name, "w", encoding="utf-8") as file:
            for values in itertools.zip_longest(*samples.values()):
                row = {key: value for key, value in zip(samples, values) if value is not None}
                print(json.dumps(row, default=str), file=file)
        return json.loads(program._run(path, "notations", name))


def _choose_zone(declaration: dict[str, Any], key: str, values: list[Any], other: str | None) -> None:
    """Corrects the zone that the program has inferred from offsets. other fits them as well."""
    if len(values) < _FEWEST_TIMES:
        declaration.pop("zone", None)
    elif named := _zones.common(values):
        declaration["zone"] = named
    elif other:
        warnings.warn("the times in the column %r do not show whether they follow daylight saving time. "
                      "The model converts them to %s; if that is wrong, pass times with a named zone, "
                      "or declare a zone such as %s in config" % (key, declaration["zone"], other))


def _sample(table: Table, columns: Columns) -> dict[str, list[Any]]:
    """Returns values of the keys that may need a notation. A table without any is not read to its end."""
    if table.sparse:
        return {}

    rows = min(max(_VALUES // max(table.width, 1), _FEWEST_ROWS), _MOST_ROWS)
    step = math.ceil(table.count / rows)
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
    return {key: samples[key] for key in sorted(candidates)}


def _members(key: str, value: Any) -> Iterator[tuple[str, Any]]:
    """Yields the keys and the values that are sent for a value, except missing ones and the elements of lists."""
    if _is_period(value) or isinstance(value, datetime.datetime) and value.tzinfo:
        yield key, value
        return

    value = _values.plain(value)
    if isinstance(value, Mapping):
        for name, member in value.items():
            yield from _members("%s/%s" % (key, name), member)
    elif isinstance(value, str):
        yield key, value[:_LONGEST]
    elif isinstance(value, (int, float)) and math.isfinite(value):
        yield key, value


def _may_need_notation(value: Any) -> bool:
    if isinstance(value, str):
        return bool(_WRITTEN.fullmatch(value))
    return not isinstance(value, (int, float)) or value >= _SMALLEST_TIME


def _is_ordinary(first: list[Any]) -> bool:
    """Reports whether the first values of a column, none of which needs a notation, speak for the others."""
    is_measurement = isinstance(first[-1], float) and not first[-1].is_integer()
    return is_measurement or len(first) >= _DECISIVE


def _is_period(value: Any) -> bool:
    return type(value).__name__ == "Period" and "/" not in str(value)  # a week is written as two dates
