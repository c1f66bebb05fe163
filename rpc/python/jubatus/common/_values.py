"""Converts the values of numpy, pandas and the standard library, without importing the first two."""

import datetime
import decimal
from collections import abc
from numbers import Integral, Real
from typing import Any, Iterable, Mapping, Optional


def plain(value: Any) -> Any:
    """Returns a value as None, text, a float or a list if it has an obvious meaning, and otherwise unchanged."""
    kind = getattr(getattr(value, "dtype", None), "kind", None)
    if type(value).__name__ in ("NAType", "NaTType"):
        return None
    if getattr(value, "ndim", 0) > 0:
        return list(value)
    if kind == "M":
        return None if str(value) == "NaT" else str(value)
    if kind == "m":
        return float(value / type(value)(1, "s"))
    if kind is not None and hasattr(value, "item"):
        return value.item()
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, (Real, decimal.Decimal)):
        return float(value)
    if isinstance(value, abc.Set):
        return sorted(value, key=str)
    return value


def name(value: Any) -> Optional[str]:
    """Returns the text for a label, an id or a key, or None if the value is neither text nor an integer."""
    if type(value).__name__ in ("bool", "bool_"):
        return str(bool(value))
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, Integral) or isinstance(value, float) and value.is_integer():
        return str(int(value))
    return None


def row(value: Any) -> Optional[Mapping[Any, Any]]:
    """Returns the values of a row of a table by their names, or None if it is no row."""
    if isinstance(value, abc.Mapping):
        return value
    if isinstance(value, tuple) and hasattr(value, "_asdict"):  # itertuples puts the index first
        return {key: x for i, (key, x) in enumerate(value._asdict().items()) if i > 0 or key != "Index"}
    if getattr(value, "ndim", 0) != 1 or len(value) > 0 and isinstance(next(iter(value)), abc.Mapping):
        return None
    return dict(value.items() if hasattr(value, "items") else enumerate(value))


def rows(table: Any) -> Any:
    """Returns the rows of a DataFrame, and anything else unchanged."""
    if not hasattr(table, "itertuples"):
        return table
    names = list(table.columns)
    if len(set(names)) < len(names):
        raise ValueError("the columns of a table need different names")
    values: Iterable[Any] = table.itertuples(index=False, name=None)
    return (dict(zip(names, each)) for each in values)
