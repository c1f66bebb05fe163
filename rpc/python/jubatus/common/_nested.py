"""Recognizes structs, maps and vectors in the forms that Python's libraries give them."""

import contextlib
import dataclasses
import datetime
import re
import warnings
from collections.abc import Callable, Mapping
from typing import Any, Union

_VECTOR_FIELDS = {"type", "size", "indices", "values"}
_MAX_FILLED_VECTOR = 4096  # a sparse vector up to this size gets its zeros, as in the reader of Parquet

_FRACTION = re.compile(r"(\.\d{1,6})\d*")
_MIDNIGHT = re.compile(r"T00:00:00$")

Vector = Union[list[float], dict[int, float]]


class Map(dict[str, Any]):
    """A map from a table. source is the list of pairs or the dictionary that the table's library has returned."""

    __slots__ = ("source",)
    source: Any


def spark_fields(value: Any) -> list[str] | None:
    """Returns the names in a Row of Spark, or None for anything else."""
    return getattr(value, "__fields__", None) if isinstance(value, tuple) else None


def struct(value: Any) -> Any:
    """Returns the fields of a named tuple, a Row of Spark, a dataclass or a model of pydantic, and otherwise None."""
    kind = type(value)
    if isinstance(value, tuple):
        names = spark_fields(value) or getattr(kind, "_fields", None)
        return dict(zip(names, value)) if names and len(set(names)) == len(value) else None
    if dataclasses.is_dataclass(kind):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(kind)}
    return value.model_dump() if hasattr(kind, "model_dump") else None  # a RootModel can also be a list or a scalar


def vector(value: Any) -> Vector | None:
    """Returns the elements of a vector of Spark ML, and None for anything else."""
    if not hasattr(type(value), "toArray"):
        return None
    if hasattr(value, "indices"):
        return _sparse(value.size, value.indices, value.values)
    return list(value.toArray().tolist())


def stored_vector(fields: Mapping[Any, Any]) -> Vector | None:
    """Is like vector for the struct in which Spark stores one."""
    if fields.keys() != _VECTOR_FIELDS or not _is_array(fields["values"]):
        return None
    if fields["type"] == 1 and fields["indices"] is None:
        return list(fields["values"])
    if fields["type"] == 0 and _is_array(fields["indices"]):
        with contextlib.suppress(TypeError, ValueError):  # other data may have the same keys
            return _sparse(int(fields["size"]), fields["indices"], fields["values"])
    return None


def _is_array(value: Any) -> bool:
    return isinstance(value, list) or getattr(value, "ndim", 0) == 1


def _sparse(size: int, indices: Any, values: Any) -> Vector:
    if len(indices) != len(values) or not all(0 <= index < size for index in indices):
        raise ValueError("the indices of a sparse vector do not fit its size or its values")
    stored = dict(zip(map(int, indices), values))
    return stored if size > _MAX_FILLED_VECTOR else [stored.get(index, 0.0) for index in range(size)]


def cells(column: Any) -> list[Any]:
    """Returns the values in a column of Arrow, Polars or pandas, with dictionaries for its maps."""
    if hasattr(column, "to_pylist"):
        values, kind = column.to_pylist(), str(column.type)
    else:
        values, kind = column.to_list(), str(column.dtype)

    if "map<" in kind or "Map(" in kind:
        return [_typed_maps(value) for value in values]
    if kind == "object" and not set(map(type, values)) <= {str, float, int, bool, type(None)}:
        return [_guessed_maps(value) for value in values]
    return list(values)


def _typed_maps(value: Any) -> Any:
    """Converts the maps in a value of Arrow or Polars, in which only their entries are tuples."""
    if isinstance(value, dict) and all(type(key) is str for key in value):
        return {key: _typed_maps(element) for key, element in value.items()}
    if isinstance(value, dict) or _is_pairs(value, object):
        return as_map(value, _typed_maps)
    return [_typed_maps(element) for element in value] if isinstance(value, list) else value


def _guessed_maps(value: Any) -> Any:
    """Converts the maps in a value of pandas, which has lost its type. Pairs of numbers may also be points."""
    if is_map(value):
        return as_map(value, _guessed_maps)
    if type(value) is dict:
        return {key: _guessed_maps(element) for key, element in value.items()}

    warn_of_pairs(value, (int, datetime.date))
    has_objects = type(value).__name__ == "ndarray" and value.ndim > 0 and value.dtype.kind == "O"
    return [_guessed_maps(element) for element in value] if has_objects else value


def is_map(value: Any) -> bool:
    """Reports whether a value has the form in which Arrow returns a map with keys of text."""
    return _is_pairs(value, (str, bytes)) and len(dict(value)) == len(value)


def as_map(source: Any, convert: Callable[[Any], Any]) -> Map:
    result = Map({_key(key): convert(element) for key, element in dict(source).items()})
    result.source = source
    return result


def _is_pairs(value: Any, keys: Any) -> bool:
    """Reports whether a value has the form in which Arrow returns a map whose keys have certain types."""
    if type(value) is not list or not value:
        return False
    return all(type(pair) is tuple and len(pair) == 2 and isinstance(pair[0], keys) for pair in value)


def warn_of_pairs(value: Any, keys: Any) -> None:
    """Warns if a list may be a map of Arrow whose keys have certain types."""
    if _is_pairs(value, keys):
        warnings.warn("a list of pairs is sent as an array. If it is a map, pass dict(pairs) or the Arrow table; "
                      "otherwise, write the pairs as lists")


def _key(key: Any) -> str:
    """Returns the key of a map as the reader of Parquet writes it."""
    if type(key) is str:
        return key
    if isinstance(key, bytes):
        return key.decode("utf-8", "surrogateescape")
    if isinstance(key, bool):
        return str(key).lower()
    if isinstance(key, (datetime.date, datetime.time)):
        return short_time(key.isoformat())
    return str(int(key) if isinstance(key, float) and key.is_integer() else key)


def short_time(iso: str) -> str:
    """Returns a time in ISO 8601 as the reader of Parquet writes it, for places where a model learns it as text."""
    iso = _FRACTION.sub(lambda fraction: fraction[1].rstrip("0").rstrip("."), iso)
    return _MIDNIGHT.sub("", iso).replace("+00:00", "Z")
