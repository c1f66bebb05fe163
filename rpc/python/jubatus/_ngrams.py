"""Chooses the columns that get n-grams, by the rules of jubatus learn --ngrams."""

import collections
import re
from collections.abc import Callable, Collection, Mapping
from typing import Any

from ._tables import Columns, Table, _is_missing, _parts

_FEW_VALUES = 32  # a column with no more different values than these is a category, if they repeat
_ENOUGH_VALUES = 1000  # after these, a column is not examined further

_LETTER = re.compile(r"[^\W\d_]")
_SEPARATOR = re.compile("[ \u0e00-\U0010ffff]")  # a space, or a character of a script that may have none


def has_any(declared: Mapping[str, Any]) -> bool:
    """Reports whether some declarations give a column n-grams."""
    return any(isinstance(each, Mapping) and each.get("ngrams") for each in declared.values())


def declare(table: Table, columns: Columns, declared: dict[str, Any], rename: Callable[[str], str],
            times: Collection[str]) -> None:
    """Gives n-grams to the declared columns of texts, and to the undeclared ones of the table. Raises ValueError
    if there are none. rename returns the key for a column's name. times are columns whose strings are no texts."""
    for key, declaration in declared.items():
        options = declaration if isinstance(declaration, Mapping) else {"kind": declaration}
        if options.get("kind") == "text":
            declared[key] = {"ngrams": True, **options}

    strings = _strings(table, columns, lambda name: rename(name) not in declared and name not in times)
    texts = [name for name, values in strings.items() if _is_free_text(values)]
    if not texts and not has_any(declared):  # the user must mean the other strings, such as names
        texts = list(strings)
    for name in texts:
        declared[rename(name)] = {"kind": "text", "ngrams": True, "guessed": True}

    if not has_any(declared):
        raise ValueError('ngrams needs a column of texts, but X has none. config can declare one as "text"')


def _strings(table: Table, columns: Columns, wanted: Callable[[str], bool]) -> dict[str, list[str]]:
    """Returns the first strings of the wanted columns that have mostly words, rather than numbers."""
    seen: dict[Any, int] = collections.Counter()
    worded: dict[Any, list[str]] = collections.defaultdict(list)
    complete: set[Any] = set()
    for part in _parts(table):
        for key, values in part:
            if key in complete:
                continue
            present = [value for value in values if not _is_missing(value)][:_ENOUGH_VALUES]
            seen[key] += len(present)
            worded[key].extend(str(value) for value in present if isinstance(value, str) and _LETTER.search(value))
            if seen[key] >= _ENOUGH_VALUES:
                complete.add(key)
        if len(complete) == table.width:
            break

    named = {columns._name(key): values for key, values in worded.items() if 2 * len(values) > seen[key]}
    return {name: named[name] for name in sorted(named) if wanted(name)}


def _is_free_text(values: list[str]) -> bool:
    """Reports whether some values have several words, and all are too varied for categories."""
    different = set(values)
    varied = len(different) > _FEW_VALUES or 2 * len(different) > len(values)
    return varied and any(map(_SEPARATOR.search, different))
