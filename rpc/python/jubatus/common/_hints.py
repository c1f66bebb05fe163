"""The type hints of arguments. Protocols stand for the classes of packages that need not be installed."""

from collections.abc import Iterable, Mapping
from typing import Any, ClassVar, Protocol, SupportsFloat, SupportsIndex, Union

from .datum import DatumLike


class _Array(Protocol):
    """An array of numpy, or a frame or series of pandas or Polars."""

    @property
    def shape(self) -> Any: ...

    def __len__(self) -> int: ...


class _ArrowTable(Protocol):
    def to_pylist(self) -> Any: ...


class _NamedTuple(Protocol):
    def _asdict(self) -> Any: ...


class _SparkRow(Protocol):
    def asDict(self) -> Any: ...


class _SparkVector(Protocol):
    def toArray(self) -> Any: ...


class _PydanticModel(Protocol):
    def model_dump(self) -> Any: ...


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


Name = Union[str, SupportsIndex]  # a label, an id or a key
Integer = Union[int, SupportsIndex]
Number = Union[float, SupportsFloat]
Row = Union[DatumLike, Mapping[Any, Any], _Array, _NamedTuple, _SparkRow, _SparkVector, _PydanticModel, _Dataclass]
Rows = Union[Row, Iterable[Row], _ArrowTable]
