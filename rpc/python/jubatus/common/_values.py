"""Converts the values of numpy, pandas, Polars, Arrow and the standard library, importing only the last."""

import datetime
import decimal
import re
import uuid
from collections import abc
from collections.abc import Iterable, Mapping
from numbers import Integral, Real
from typing import Any

from . import _nested


def plain(value: Any) -> Any:
    """Returns a value as None, text, a number, a list or a mapping if it has an obvious meaning, or else unchanged."""
    if type(value).__name__ in ("float64", "float32", "int64"):  # numpy's usual numbers skip the slower tests below
        return value.item()
    if type(value) is datetime.datetime:
        return value.isoformat()
    if isinstance(value, abc.Mapping):
        elements = _nested.stored_vector(value)
        return value if elements is None else elements
    if type(value).__name__ == "MonthDayNano":  # an interval of Arrow
        return (30 * value.months + value.days) * 86400 + value.nanoseconds / 1e9
    if isinstance(value, tuple):
        return _nested.struct(value) or value

    kind = getattr(getattr(value, "dtype", None), "kind", None)
    if type(value).__name__ in ("NAType", "NaTType"):
        return None
    if getattr(value, "ndim", 0) > 0:
        return list(value)
    if kind == "V" and _fields(value):
        return row(value)
    if kind == "M":
        return None if str(value) == "NaT" else str(value)
    if kind == "m":
        return float(value / type(value)(1, "s"))
    if kind is not None and hasattr(value, "item"):
        return value.item()
    if isinstance(value, datetime.time):
        return _nested.short_time(value.isoformat()) if value.microsecond else value.isoformat()
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, (Real, decimal.Decimal)):
        return number(value)
    if isinstance(value, abc.Set):
        return sorted(value, key=str)
    if isinstance(value, uuid.UUID):
        return str(value)

    members = _nested.struct(value)
    if members is not None:
        return plain(members)
    return _nested.vector(value) or _range(value) or value


def element(value: Any) -> Any:
    """Is like plain for an element of an array. A time in it is learned as text, so it gets a file's spelling."""
    simple = plain(value)
    if type(simple) is not str:
        return simple
    is_time = isinstance(value, datetime.datetime) or type(value).__name__ == "datetime64"
    return _nested.short_time(simple) if is_time else simple


def number(value: Any) -> float | int:
    """Returns a number as a float, unless it is a long integer of up to 64 bits, which may be an id."""
    x = float(value)
    if -1e15 < x < 1e15:
        return x
    exact = isinstance(value, Integral) or isinstance(value, decimal.Decimal) and value.as_tuple().exponent == 0
    return int(value) if exact and -2 ** 63 <= int(value) < 2 ** 64 else x


def _range(value: Any) -> str | None:
    """Returns the text for an interval or a period of pandas, and otherwise None."""
    if type(value).__name__ not in ("Interval", "Period"):
        return None
    # pandas turns (0, 1] into (0.0, 1.0] in a column that has a missing value.
    return re.sub(r"\.0(?=[,)\]])", "", str(value))


def name(value: Any) -> str | None:
    """Returns the text for a label, an id or a key, or None if the value is neither text nor an integer."""
    if type(value).__name__ in ("bool", "bool_"):
        return str(bool(value))
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, Integral):
        return str(int(value))
    if isinstance(value, Real) and float(value).is_integer():
        return str(int(float(value)))
    return _range(value)


def row(value: Any) -> Mapping[Any, Any] | None:
    """Returns the values of a row of a table by their names, or None if it is no row."""
    if isinstance(value, abc.Mapping):
        return value
    if isinstance(value, tuple) and hasattr(value, "_asdict"):
        fields = value._asdict()
        for i, key in enumerate(fields):
            if key == "_%d" % i:
                raise ValueError("a column has lost its name and is called %s, as happens in itertuples to names that "
                                 "are not identifiers; pass the DataFrame itself or its to_dict('records')" % key)
        return {key: x for i, (key, x) in enumerate(fields.items()) if i > 0 or key != "Index"}  # of itertuples
    members = _nested.struct(value) or _nested.vector(value)
    if isinstance(members, (dict, list)):
        return members if isinstance(members, dict) else dict(enumerate(members))
    if _fields(value):
        return dict(zip(_fields(value), value)) if value.ndim == 0 else None
    if getattr(value, "ndim", 0) != 1 or len(value) > 0 and isinstance(next(iter(value)), abc.Mapping):
        return None
    return dict(value.items() if hasattr(value, "items") else enumerate(value))


def _fields(value: Any) -> Any:
    """Returns the names in a structured array of numpy or in one of its records, and otherwise None."""
    return getattr(getattr(value, "dtype", None), "names", None)


def columns(table: Any) -> list[Any] | None:
    """Returns the names of the columns of a frame or a structured array, or None for anything else."""
    if hasattr(table, "itertuples") or hasattr(table, "iter_rows") and hasattr(table, "columns"):  # pandas, Polars
        return list(table.columns)
    if hasattr(table, "to_pylist") and hasattr(table, "schema"):  # Arrow
        return list(table.schema.names)
    return list(_fields(table)) if _fields(table) else None


def distinct_columns(table: Any) -> list[Any] | None:
    """Like columns, but raises ValueError if two have the same name."""
    names = columns(table)
    if names is not None and len({name(each) or each for each in names}) < len(names):
        raise ValueError("the columns of a table need different names")
    return names


def rows(table: Any) -> Any:
    """Returns the rows of a table with names as dictionaries, an Arrow array as a list, and anything else unchanged."""
    names = distinct_columns(table)
    if names is None:
        return _nested.cells(table) if hasattr(table, "to_pylist") else table
    values: Iterable[Any] = table
    if hasattr(table, "itertuples"):
        values = zip(*(_nested.cells(column) for _, column in table.items()))
    elif hasattr(table, "iter_rows"):
        values = zip(*map(_nested.cells, table.get_columns()))
    elif hasattr(table, "to_pylist"):
        values = zip(*map(_nested.cells, table.columns)) if names else [()] * len(table)
    return (dict(zip(names, each)) for each in values)
