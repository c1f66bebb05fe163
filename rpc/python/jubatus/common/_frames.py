"""Reads the tables of pandas, Polars, Arrow and numpy by columns, without importing these packages."""

from collections.abc import Iterator, Sequence
from typing import Any, Union

from . import _nested, _values

_CELLS = 250_000  # in a slice
_TEXT = 8 << 20  # characters in a slice, as estimated from the previous one
_FIRST_ROWS = 16


class Coded:
    """A column of texts, stored as the distinct ones and an index for each row. The index -1 is a missing value."""

    def __init__(self, texts: list[str], codes: list[int]) -> None:
        self.texts = texts
        self.codes = codes

    def __len__(self) -> int:
        return len(self.codes)

    def __iter__(self) -> Iterator[str | None]:
        return map([*self.texts, None].__getitem__, self.codes)


Column = Union[list[Any], Coded]


class Frame:
    """A table whose columns are stored separately, or a dense matrix."""

    def __init__(self, table: Any, names: list[Any]) -> None:
        self._table = table
        self.names = names

    @classmethod
    def of(cls, table: Any) -> Frame | None:
        """Returns None if the table must be read by rows."""
        names = _values.distinct_columns(table)
        if names is not None:
            return cls(table, names) if names else None
        if type(table).__name__ in ("ndarray", "memmap") and table.ndim == 2 and table.shape[1] > 0:
            return cls(table, list(range(table.shape[1])))
        return None

    def slices(self) -> Iterator[Sequence[Column]]:
        """Yields the columns of successive rows. A slice needs a few megabytes."""
        most = max(_CELLS // len(self.names), 1)
        start, rows = 0, min(most, _FIRST_ROWS)
        while start < len(self._table):
            columns = self._columns(start, start + rows)
            yield columns
            start += rows
            row_size = sum(map(_sampled_size, columns)) + 1
            rows = max(min(most, 16 * rows, _TEXT // row_size), 1)

    def _columns(self, start: int, end: int) -> Sequence[Column]:
        table = self._table
        if hasattr(table, "itertuples"):
            return [_of_pandas(column) for _, column in table.iloc[start:end].items()]
        if hasattr(table, "iter_rows"):
            return [_nested.cells(column) for column in table[start:end].get_columns()]
        if hasattr(table, "to_pylist"):
            return [_nested.cells(column) for column in table.slice(start, end - start).columns]
        if table.dtype.names:
            return [_of_numpy(table[name][start:end]) for name in self.names]
        return _of_numpy(table[start:end].T)


def _sampled_size(column: Column) -> int:
    """Estimates the size of a column's values from some of them."""
    if isinstance(column, Coded):
        return _sampled_size(column.texts) if column.texts else 0
    sample = column[::len(column) // 8 + 1]
    return sum(len(value) for value in sample if isinstance(value, (str, bytes, list))) // len(sample)


def _of_pandas(column: Any) -> Column:
    if "_view" in str(column.dtype):  # pandas stores these types of Arrow, but cannot convert them
        return _nested.cells(column.array.__arrow_array__())
    if not str(getattr(column.dtype, "storage", "")).startswith("pyarrow") or column.dtype.type is not str:
        return _nested.cells(column)
    codes, texts = column.array.factorize()  # creating a text for each row would take much longer
    return Coded(texts.to_numpy(dtype=object).tolist(), codes.tolist())


def _of_numpy(array: Any) -> list[Any]:
    """Returns the elements of a vector, or the rows of a matrix. tolist would turn times into integers."""
    if array.dtype.kind in "biufUO":
        return list(array.tolist())
    return [_of_numpy(row) for row in array] if array.ndim > 1 else list(array)
