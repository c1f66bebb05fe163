"""Turns the tables that estimators receive into data, which are the same for every container."""

import collections
import re
import warnings
from typing import Any, Collection, Dict, Iterable, List, Mapping, Optional, Set, Union

from .common import _values

_NARROW = 100  # a table of up to this many columns keeps all its zeros
_DENSE = 0.25  # in a wider one, a column keeps its zeros if this share of the rows has something else
_NUMERAL = re.compile(r"\s*[-+]?[0-9]*\.?[0-9]+\s*")


class Table:
    """The rows of a frame, a matrix, or a sequence of lists, dictionaries or texts."""

    def __init__(self, X: Any) -> None:
        self.rows: List[Mapping[Any, Any]] = []  # the keys are names, or positions if names is None
        self.names: Optional[List[str]] = None
        self.width = 0
        self.ordered = True  # whether the columns have an order, which the keys of dictionaries do not
        self.sparse = hasattr(X, "tocsr")  # whether an omitted value is 0 instead of missing
        self.texts = False
        self.categories: List[str] = []  # the columns that a frame stores as such
        columns = _values.columns(X)
        if columns is not None:
            self.names = [_key(column) for column in columns]
            self.width = len(columns)
            self.rows = [dict(zip(self.names, row.values())) for row in _values.rows(X)]
            self.categories = [name for name, kind in zip(self.names, _types(X))
                               if str(kind).lower().startswith(("categor", "enum", "dictionary"))]
        elif self.sparse and X.ndim == 2:
            self._read_sparse(X.tocsr(copy=True))
        elif getattr(X, "ndim", 0) == 2:
            self.width = X.shape[1]
            self.rows = [dict(enumerate(row)) for row in (X.tolist() if X.dtype.kind in "biuf" else X)]
        elif isinstance(X, (str, bytes, Mapping)) or not isinstance(X, Iterable):
            raise ValueError("X must be a table or a list of rows, not %s; pass one row as [row]" % type(X).__name__)
        else:
            self._read_rows(list(_values.rows(X)))

    def _read_sparse(self, matrix: Any) -> None:
        matrix.sum_duplicates()
        self.width = matrix.shape[1]
        self.rows = [dict(zip(matrix.indices[start:end].tolist(), matrix.data[start:end].tolist()))
                     for start, end in zip(matrix.indptr, matrix.indptr[1:])]

    def _read_rows(self, rows: List[Any]) -> None:
        if all(_is_list(row) for row in rows):
            widths = sorted({len(row) for row in rows}) or [0]
            if len(widths) > 1:
                raise ValueError("the rows of X differ in length, from %d to %d values" % (widths[0], widths[-1]))
            self.width = widths[0]
            self.rows = [dict(enumerate(row)) for row in rows]
        elif all(isinstance(row, str) or _is_missing(row) for row in rows):
            self.width, self.texts = 1, True
            self.rows = [{0: row} for row in rows]
        else:
            for each in rows:
                row = None if _is_list(each) else _values.row(each)
                if row is None:
                    raise ValueError("X must have two dimensions, or consist only of dictionaries or only of texts. "
                                     "Reshape your data if it is a single row or column")
                self.rows.append({_key(key): value for key, value in row.items()})
            self.names = list(dict.fromkeys(key for row in self.rows for key in row))
            self.width, self.ordered = len(self.names), False


class Columns:
    """The columns of the first table that a model learned. Later tables are matched with them."""

    def __init__(self, table: Table, owner: str) -> None:
        if table.ordered and table.width == 0:
            raise ValueError("X has 0 feature(s) (shape=(%d, 0)) while a minimum of 1 is required." % len(table.rows))
        self.owner = owner  # the estimator's name in messages
        self.names = ["text"] if table.texts else table.names  # None if they are the positions
        self.named = table.names is not None
        self.width = table.width
        self.ordered = table.ordered
        # The keys that all learned dictionaries had. Others may come and go.
        self.usual: Set[str] = set() if table.ordered else set(table.names or ())
        # To a model, an omitted number is missing. So a column gets either all its zeros or none, which keeps wide
        # sparse matrices fast. These are the columns that get them.
        self.zeros: Optional[Set[str]] = None  # all
        if table.width > _NARROW:
            self.zeros = {self._name(key) for key in _dense(table)}

    def data(self, table: Table, learn: bool) -> List[Dict[str, Any]]:
        """Returns a datum for each row, or raises ValueError if the columns do not match."""
        if not table.rows:
            return []
        positions = self._match(table)
        if table.names is not None:
            lacking = self.usual - set(table.names)
            if lacking and set(table.names) - self.usual:
                warnings.warn("X lacks keys that all learned rows had, and has others. It lacks " + _some(lacking))
            if learn:
                self.usual.intersection_update(*table.rows)
        omitted: Dict[str, float] = {}
        if table.sparse:
            omitted = dict.fromkeys(map(self._name, range(self.width)) if self.zeros is None else self.zeros, 0.0)
        data = []
        for row in table.rows:
            datum = dict(omitted)
            for key, value in row.items():
                name = self._name(positions.get(key, key))
                if self.zeros is None or name in self.zeros or not _is_zero(value):
                    datum[name] = value
            data.append(dict(sorted(datum.items())))  # in edition 1, the order of keys can change answers
        return data

    def declarations(self, table: Table) -> Dict[str, Any]:
        """Returns the kinds of the columns of the first table that a model cannot infer from their values."""
        numerals: Dict[Any, bool] = {}  # whether all values of a column are numbers in strings
        for row in table.rows:
            for key, value in row.items():
                if numerals.get(key, True) and not _is_missing(value):
                    numerals[key] = isinstance(value, str) and bool(_NUMERAL.fullmatch(value))
        kinds: Dict[str, Any] = {self._name(key): {"kind": "category", "guessed": True}
                                 for key, only in numerals.items() if only}
        kinds.update(dict.fromkeys(table.categories, "category"))
        return dict(sorted(kinds.items()))

    def _name(self, key: Union[str, int]) -> str:
        """Returns the name of a column, given that or its position."""
        if isinstance(key, str):
            return key
        return str(key) if self.names is None else self.names[key]

    def _match(self, table: Table) -> Mapping[str, int]:
        """Checks the columns of a table. Returns the positions for its names if it is not matched by name."""
        if table.names is None:
            if not self.ordered and self.width != 1:
                raise ValueError("X has no feature names, but %s was fitted on dictionaries, whose keys have no order; "
                                 "pass dictionaries or a DataFrame" % self.owner)
            self._check_width(table)
            return {}
        if not self.ordered:
            return {}
        given, known = set(table.names), set(map(self._name, range(self.width)))
        unseen = given - known
        missing = known - given if table.ordered or unseen else set()  # dictionaries omit missing values
        if not unseen and not missing:
            return {}
        if given == set(map(str, range(self.width))):  # a matrix in a DataFrame
            return {name: int(name) for name in given}
        if self.named:
            raise ValueError("The feature names should match those that were passed during fit." + "".join(
                "\nFeature names %s: %s" % (cause, _some(names))
                for cause, names in (("unseen at fit time", unseen), ("seen at fit time, yet now missing", missing))
                if names))
        if not table.ordered:
            raise ValueError("X has the keys %s, but %s was fitted without feature names; pass rows as in fit"
                             % (_some(unseen), self.owner))
        self._check_width(table)
        warnings.warn("X has feature names, but %s was fitted without feature names" % self.owner)
        return {name: i for i, name in enumerate(table.names)}

    def _check_width(self, table: Table) -> None:
        if table.width != self.width:
            raise ValueError("X has %d features, but %s is expecting %d features as input"
                             % (table.width, self.owner, self.width))


def _dense(table: Table) -> List[Any]:
    """Returns the keys of the columns that are not mostly zeros."""
    others = collections.Counter(key for row in table.rows for key, value in row.items() if not _is_zero(value))
    if not table.sparse:  # where an omitted value is missing, and so no zero
        present = collections.Counter(key for row in table.rows for key in row)
        others.update({key: len(table.rows) - count for key, count in present.items()})
    return [key for key, count in others.items() if count >= _DENSE * len(table.rows)]


def _types(frame: Any) -> List[Any]:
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
