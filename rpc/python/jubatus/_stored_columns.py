"""Records an estimator's columns for a model file, and restores them from any model."""

import re
import warnings
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ._tables import Columns, Table, _some

_ZERO = "0"  # the mark for missing values of a rare column, as jubatus learn declares it
_MAX_RARE = 5000  # declarations of rare columns, as in jubatus learn


def record(columns: Columns) -> dict[str, Any] | None:
    """Returns what a model does not know about the first table, or None if the columns are from the model itself."""
    if isinstance(columns, ModelColumns):
        return None
    # The keys of dictionaries may be a whole vocabulary, and only a single one has a position.
    names = columns.names if columns.ordered or columns.width == 1 else []
    return {"names": names, "named": columns.named, "width": columns.width, "ordered": columns.ordered,
            "usual": sorted(columns.usual), "zeros": None if columns.zeros is None else sorted(columns.zeros)}


def declare_rare(columns: Columns, learned: Sequence[Any], declared: dict[str, Any]) -> bool:
    """Declares 0 as missing where the estimator omits it. Reports whether that covers all such columns."""
    if columns.zeros is None:
        return True

    numbers = sorted((each for each in learned if each.kind == "number"), key=lambda each: -int(each.count))
    inputs = set(columns.names or ())
    unnested = [each.key for each in numbers if each.key in inputs or len(roots(each.key)) == 1]
    rare = [key for key in unnested if key not in columns.zeros]
    for key in rare[:_MAX_RARE]:
        declared.setdefault(key, {"kind": "number", "missing": [_ZERO], "guessed": True})
    return all(_omits_zeros(declared.get(key)) for key in rare)


def restore(recorded: Mapping[str, Any] | None, learned: Sequence[Any], declared: Mapping[str, Any],
            owner: str) -> Columns:
    """Returns the columns of a model, given the results of record and get_columns, and its declarations."""
    used = [each for each in learned if each.count and each.kind not in ("ignored", "weight")]
    if recorded is None or not _covers(recorded, [each.key for each in used]):
        return ModelColumns(used, declared, owner)

    columns = Columns.__new__(Columns)
    columns.owner = owner
    columns.names = recorded["names"]
    columns.named = recorded["named"]
    columns.width = recorded["width"]
    columns.ordered = recorded["ordered"]
    columns.usual = set(recorded["usual"])
    columns.zeros = None if recorded["zeros"] is None else set(recorded["zeros"])
    return columns


class ModelColumns(Columns):
    """The columns of a model that something else has trained. Tables may have more, such as the label or an id."""

    def __init__(self, used: Sequence[Any], declared: Mapping[str, Any], owner: str) -> None:
        keys = [each.key for each in used]
        most = max((each.count for each in used), default=0)
        order = _order(keys, declared)

        self.owner = owner
        self.names = order or keys
        self.width = len(self.names)
        self.named = self.names != _numbers(0, self.width)
        self.ordered = order is not None
        self.usual = set()  # _match warns instead, because it knows nested keys
        self.common = {each.key for each in used if 2 * each.count > most}
        self.known = _all_roots([*keys, *declared])
        self.zeros = None
        if any(map(_omits_zeros, declared.values())):
            dense = (key for key in keys if key in self.common or key in declared)
            self.zeros = _all_roots(key for key in dense if not _omits_zeros(declared.get(key)))

    def _match(self, table: Table) -> Mapping[str, int | str]:
        if table.names is None:
            if not self.ordered and self.width != 1:
                raise ValueError("X has no feature names, but the model does not record the order of its columns; "
                                 "pass dictionaries or a DataFrame")
            self._check_width(table)
            return {}

        given = set(table.names)
        enclosing = _all_roots(given)
        missing = {key for key in self.common if key not in enclosing and not roots(key) & given}
        if missing and table.tuples and self._are_positions(table.width):  # the model has learned them as lists
            return dict(zip(table.names, _numbers(0, table.width)))
        if missing and table.ordered:
            raise ValueError("X lacks columns that the model has learned: " + _some(missing))
        if missing and given - self.known:  # dictionaries omit missing values
            warnings.warn("X lacks keys that most learned rows had, and has others. It lacks " + _some(missing))
        return {}

    def _are_positions(self, width: int) -> bool:
        """Reports whether the model may have learned lists of a certain length as its rows."""
        positions = set(_numbers(0, width))
        return all(roots(key) & positions for key in self.common) and str(width - 1) in self.known


def _covers(recorded: Mapping[str, Any], keys: list[str]) -> bool:
    """Reports whether the recorded columns have all keys. A served model may have learned further ones."""
    if not recorded["ordered"]:
        return True
    if recorded["names"] is None:
        return all(re.match(r"[0-9]+($|[/\[])", key) for key in keys)
    names = _all_roots(recorded["names"])
    return all(roots(key) & names for key in keys)


def _order(keys: list[str], declared: Mapping[str, Any]) -> list[str] | None:
    """Returns the names for the columns of a matrix, or None if they are unknown."""
    # Only jubatus learn declares the target, and it keeps the order of its file.
    options = {key: _options(declaration) for key, declaration in declared.items()}
    inputs = [key for key, each in options.items() if not each.get("target") and each["kind"] != "weight"]
    complete = any(each.get("target") for each in options.values()) and set(keys) <= set(inputs)
    if not complete:
        return _consecutive(keys, 0)
    if all(key.isdigit() for key in inputs):  # LIBSVM text names its features in any order
        return _consecutive(inputs, 0) or _consecutive(inputs, 1)
    return inputs


def _consecutive(keys: list[str], first: int) -> list[str] | None:
    """Returns keys in their order if they are the numbers from first on, and otherwise None."""
    numbers = _numbers(first, len(keys))
    return numbers if keys and set(keys) == set(numbers) else None


def _numbers(first: int, count: int) -> list[str]:
    return [str(first + i) for i in range(count)]


def _options(declaration: Any) -> Mapping[str, Any]:
    return declaration if isinstance(declaration, Mapping) else {"kind": declaration}


def _omits_zeros(declaration: Any) -> bool:
    return _ZERO in (_options(declaration).get("missing") or ())


def roots(key: str) -> set[str]:
    """Returns the names of the columns from which a key may come: user/age is also a part of user."""
    return {key, *(key[:separator.start()] for separator in re.finditer(r"[/\[]", key))}


def _all_roots(keys: Iterable[str]) -> set[str]:
    return {root for key in keys for root in roots(key)}
