"""Turns the tables that estimators receive into data, which are the same for every container."""

import collections
import itertools
import re
import warnings
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any

from .common import _encoding, _nested, _values
from .common._frames import Column, Frame

_NARROW = 100  # a table of up to this many columns keeps all its zeros
_DENSE = 0.25  # in a wider one, a column keeps its zeros if this share of the rows has something else
_NUMERAL = re.compile(r"\s*[-+]?[0-9]*\.?[0-9]+\s*")


class Table:
    """The rows of a frame, a matrix, or a sequence of lists, dictionaries or texts. It does not copy their values."""

    def __init__(self, X: Any) -> None:
        self.frame = Frame.of(X)
        # Without a frame, this yields the rows. Their keys are names, or positions if names is None.
        self.rows: Callable[[], Iterator[Mapping[Any, Any]]] = lambda: iter(())
        self.count = 0
        self.names: list[str] | None = None
        self.width = 0
        self.ordered = True  # whether the columns have an order, which the keys of dictionaries do not
        self.sparse = hasattr(X, "tocsr")  # whether an omitted value is 0 instead of missing
        self.texts = False
        self.tuples = False  # whether the rows are Spark's, which are matched by position if their names do not match
        self.categories: list[str] = []  # the columns that a frame stores as such
        columns = _values.columns(X)
        if columns is not None:
            self.names = [_key(column) for column in columns]
            self.count, self.width = len(X), len(columns)
            self.categories = [name for name, kind in zip(self.names, _types(X))
                               if str(kind).lower().startswith(("categor", "enum", "dictionary"))]
        elif self.sparse and X.ndim == 2:
            self._read_sparse(X.tocsr())
        elif getattr(X, "ndim", 0) == 2:
            self.count, self.width = X.shape
            self.rows = lambda: (dict(enumerate(row.tolist() if X.dtype.kind in "biuf" else row)) for row in X)
        elif isinstance(X, (str, bytes, Mapping)) or not isinstance(X, Iterable):
            raise ValueError("X must be a table or a list of rows, not %s; pass one row as [row]" % type(X).__name__)
        else:
            self._read_rows(list(_values.rows(X)))

    def keys(self) -> list[Any]:
        """Returns those of a frame's columns."""
        return list(range(self.width)) if self.names is None else list(self.names)

    def _read_sparse(self, matrix: Any) -> None:
        if not matrix.has_canonical_format:
            matrix = matrix.copy()
            matrix.sum_duplicates()
        self.count, self.width = matrix.shape
        self.rows = lambda: (dict(zip(matrix.indices[start:end].tolist(), matrix.data[start:end].tolist()))
                             for start, end in zip(matrix.indptr, matrix.indptr[1:]))

    def _read_rows(self, rows: list[Any]) -> None:
        self.count = len(rows)
        fields = _nested.spark_fields(rows[0]) if rows else None
        if fields and len(set(fields)) == len(fields) and all(_nested.spark_fields(row) == fields for row in rows):
            self.names, self.width = list(fields), len(fields)
            self.tuples = True
            self.rows = lambda: (dict(zip(self.keys(), row)) for row in rows)
        elif all(_is_list(row) for row in rows):
            widths = sorted({len(row) for row in rows}) or [0]
            if len(widths) > 1:
                raise ValueError("the rows of X differ in length, from %d to %d values" % (widths[0], widths[-1]))
            self.width = widths[0]
            self.rows = lambda: (dict(enumerate(row)) for row in rows)
        elif all(isinstance(row, str) or _is_missing(row) for row in rows):
            self.width, self.texts = 1, True
            self.rows = lambda: ({0: row} for row in rows)
        else:
            self.rows = lambda: map(_named, rows)
            self.names = list(dict.fromkeys(itertools.chain.from_iterable(self.rows())))
            self.width, self.ordered = len(self.names), False


class Columns:
    """The columns of the first table that a model learned. Later tables are matched with them."""

    def __init__(self, table: Table, owner: str) -> None:
        if table.ordered and table.width == 0:
            raise ValueError("X has 0 feature(s) (shape=(%d, 0)) while a minimum of 1 is required." % table.count)
        self.owner = owner  # the estimator's name in messages
        self.names = ["text"] if table.texts else table.names  # None if they are the positions
        self.named = table.names is not None and not table.tuples  # whether other names are an error
        self.width = table.width
        self.ordered = table.ordered
        # The keys that all learned dictionaries had. Others may come and go.
        self.usual: set[str] = set() if table.ordered else set(table.names or ())
        # To a model, an omitted number is missing. So a column gets either all its zeros or none, which keeps wide
        # sparse matrices fast. These are the columns that get them.
        self.zeros: set[str] | None = None  # all
        if table.width > _NARROW:
            self.zeros = {self._name(key) for key in _dense(table)}

    def data(self, table: Table, learn: bool, rename: Callable[[str], str],
             extra: tuple[str, Any] | None = None) -> Iterator[bytes]:
        """Returns an encoded datum for each row, or raises ValueError if the columns do not match.

        rename returns the key for a column's name. extra is the key and the array of a last column.
        """
        if not table.count:
            return iter(())
        positions = self._match(table)
        if table.names is not None and not positions:
            lacking = self.usual - set(table.names)
            if lacking and set(table.names) - self.usual:
                warnings.warn("X lacks keys that all learned rows had, and has others. It lacks " + _some(lacking))
            if learn and self.usual:
                for row in table.rows() if table.frame is None else [table.names]:
                    self.usual.intersection_update(row)
        if table.frame is None:
            return self._by_rows(table, positions, rename, extra)
        names = [self._name(positions.get(key, key)) for key in table.keys()]
        return self._by_columns(table.frame, names, rename, extra)

    def _by_rows(self, table: Table, positions: Mapping[str, int | str], rename: Callable[[str], str],
                 extra: tuple[str, Any] | None) -> Iterator[bytes]:
        omitted: dict[str, float] = {}
        if table.sparse:
            omitted = dict.fromkeys(map(self._name, range(self.width)) if self.zeros is None else self.zeros, 0.0)
        for i, row in enumerate(table.rows()):
            values = dict(omitted)
            for key, value in row.items():
                name = self._name(positions.get(key, key))
                if self.zeros is None or name in self.zeros or not _is_zero(value):
                    values[name] = value
            # In edition 1, the order of keys can change answers.
            datum = {rename(name): values[name] for name in sorted(values)}
            if extra is not None:
                datum[extra[0]] = float(extra[1][i])
            yield _encoding.datum(datum)

    def _by_columns(self, frame: Frame, names: list[str], rename: Callable[[str], str],
                    extra: tuple[str, Any] | None) -> Iterator[bytes]:
        order = sorted(range(len(names)), key=names.__getitem__)  # as for rows
        keys = [rename(names[i]) for i in order]
        if extra is not None:
            keys.append(extra[0])
        start = 0
        for part in frame.slices():
            end = start + len(part[0])
            columns = [part[i] if self.zeros is None or names[i] in self.zeros else _without_zeros(part[i])
                       for i in order]
            if extra is not None:
                columns.append(extra[1][start:end].tolist())
            yield from _encoding.columns(keys, columns)
            start = end

    def declarations(self, table: Table) -> dict[str, Any]:
        """Returns the kinds of the columns of the first table that a model cannot infer from their values."""
        numerals: dict[Any, bool] = {}  # whether all values of a column are numbers in strings
        for columns in _parts(table):
            for key, values in columns:
                for value in values:
                    if not numerals.get(key, True):
                        break
                    if not _is_missing(value):
                        numerals[key] = isinstance(value, str) and bool(_NUMERAL.fullmatch(value))
            if len(numerals) == table.width and not any(numerals.values()):
                break
        kinds: dict[str, Any] = {self._name(key): {"kind": "category", "guessed": True}
                                 for key, only in numerals.items() if only}
        kinds.update(dict.fromkeys(table.categories, "category"))
        return dict(sorted(kinds.items()))

    def _name(self, key: str | int) -> str:
        """Returns the name of a column, given that or its position."""
        if isinstance(key, str):
            return key
        return str(key) if self.names is None else self.names[key]

    def _match(self, table: Table) -> Mapping[str, int | str]:
        """Checks the columns of a table. Returns the positions for its names if it is not matched by name."""
        if table.names is None:
            if not self.ordered and self.width != 1:
                raise ValueError("X has no feature names, but %s was fitted on dictionaries, whose keys have no order; "
                                 "pass dictionaries or a DataFrame" % self.owner)
            self._check_width(table)
            return {}
        is_single_value = table.tuples and table.width == self.width == 1
        if not self.ordered and not is_single_value:
            return {}
        given, known = set(table.names), set(map(self._name, range(self.width)))
        unseen = given - known
        missing = known - given if table.ordered or unseen else set()  # dictionaries omit missing values
        if not unseen and not missing:
            return {}
        if given == set(map(str, range(self.width))):  # a matrix in a DataFrame
            return {name: int(name) for name in given}
        if self.named and not table.tuples:
            raise ValueError("The feature names should match those that were passed during fit." + "".join(
                "\nFeature names %s: %s" % (cause, _some(names))
                for cause, names in (("unseen at fit time", unseen), ("seen at fit time, yet now missing", missing))
                if names))
        if not table.ordered:
            raise ValueError("X has the keys %s, but %s was fitted without feature names; pass rows as in fit"
                             % (_some(unseen), self.owner))
        self._check_width(table)
        if self.names is not None and self.names != ["text"]:
            warnings.warn("X is matched by position, because %s was fitted without %s" % (self.owner, _some(unseen)))
        elif not table.tuples:
            warnings.warn("X has feature names, but %s was fitted without feature names" % self.owner)
        return {name: i for i, name in enumerate(table.names)}

    def _check_width(self, table: Table) -> None:
        if table.width != self.width:
            raise ValueError("X has %d features, but %s is expecting %d features as input"
                             % (table.width, self.owner, self.width))


def _parts(table: Table) -> Iterator[Iterable[tuple[Any, Column]]]:
    """Yields successive parts of a table, each as the keys and the values of its columns."""
    if table.frame is None:
        return (((key, [value]) for key, value in row.items()) for row in table.rows())
    return (zip(table.keys(), part) for part in table.frame.slices())


def _dense(table: Table) -> list[Any]:
    """Returns the keys of the columns that are not mostly zeros."""
    present: dict[Any, int] = collections.Counter()
    zeros: dict[Any, int] = collections.Counter()
    for columns in _parts(table):
        for key, values in columns:
            present[key] += len(values)
            zeros[key] += sum(map(_is_zero, values))
    # In a sparse matrix, an omitted value is 0. Elsewhere it is missing.
    return [key for key, count in present.items()
            if (count if table.sparse else table.count) - zeros[key] >= _DENSE * table.count]


def _without_zeros(values: Column) -> list[Any]:
    return [None if _is_zero(value) else value for value in values]


def _named(row: Any) -> Mapping[str, Any]:
    """Returns the values of a row by their names."""
    unnamed = _is_list(row) and not hasattr(row, "toArray")  # dense vectors of Spark may be among sparse ones
    values = None if unnamed else _values.row(row)
    if values is None:
        raise ValueError("X must have two dimensions, or consist only of dictionaries or only of texts. "
                         "Reshape your data if it is a single row or column")
    return values if set(map(type, values)) <= {str} else {_key(key): value for key, value in values.items()}


def _types(frame: Any) -> list[Any]:
    """Returns the types of the columns of pandas, Polars or Arrow."""
    return list(frame.schema.types if hasattr(frame, "to_pylist") else getattr(frame, "dtypes", ()))


def _key(column: Any) -> str:
    return _values.name(column) or str(column)


def _is_list(row: Any) -> bool:
    """Reports whether a row has values without names."""
    if isinstance(row, (list, tuple)):
        return not hasattr(row, "_fields")
    return getattr(row, "ndim", 0) == 1 and not hasattr(row, "items")


def _is_zero(value: Any) -> bool:
    return bool((value if type(value) in (float, int) else _values.plain(value)) == 0)


def _is_missing(value: Any) -> bool:
    value = _values.plain(value)
    return value is None or isinstance(value, float) and value != value


def _some(names: Collection[str]) -> str:
    return ", ".join(map(repr, sorted(names)[:5])) + (", ..." if len(names) > 5 else "")
