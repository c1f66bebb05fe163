"""Finds the notations of a table's dates, by the rules of jubatus learn. The program reads the values."""

import datetime
import functools
import re
import warnings
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from . import _codes
from ._tables import Columns, Table, _is_missing, _parts
from .common import _nested

_ORDERS = ("dmy", "mdy", "ymd")
_USUAL = 0.95  # the share of a column's values that must be times
_PROOFS_PER_TYPO = 20  # how many dates must speak for an order to outweigh one that speaks against it
_FEW_CODES = 10  # fewer different values such as 1.14.10 may well be versions
_ENOUGH_DATES = 5000  # after these, a proven notation stands
_ENOUGH_OTHERS = 20  # after these, a column without any times is not read further

_MONTHS = "january february march april may june july august september october november december".split()
_MISSING = {"", "?", "na", "nan", "n/a", "#n/a", "null", "none", "nil", "nat", "<na>", "missing", "-", "--", "."}

_WEEKDAY = r"(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*"
_FIELD = r"(\d{1,4}(?!\d)|[a-z]{3,9})([-/.年月년월]|st|nd|rd|th|)[, ]*"
_HALF = r"[ \xa0\u202f]*[ap](?:m|\.m\.)"
_CLOCK = rf"\d\d?(?:(?:[:.][0-5]?\d){{1,2}}(?:[.,]\d+)?(?:{_HALF})?|{_HALF}|時(?:\d+分(?:\d+秒)?)?)"
_OFFSET = r" *(?:[pme][sd]t|[ce]es?t|[jk]st|ae[sd]t|(?:z|utc|gmt)?(?:[-+]\d\d?(?::?\d\d)?)?)"
_DATE = re.compile(rf"(?:{_WEEKDAY}[., ]*)?{_FIELD}{_FIELD}(\d{{1,4}})(?!\d)([日일]?)"
                   rf"(?: *[(（](?:{_WEEKDAY}|[月火水木金土日])[)）])?[., ]*(?:(?:t|at |- |:)?{_CLOCK}{_OFFSET})?", re.ASCII)
_ISO = re.compile(r"\d{4}-\d\d-\d\d(?:[t ](?:[01]?\d|2[0-3]):\d\d[-+:.,\dz utc]*)?", re.ASCII)
_PERIOD = re.compile(r"(?:19|20)\d\d(?:-(?:0[1-9]|1[0-2])|-?q[1-4])", re.ASCII)
_LONGEST = 64


def _split(text: str) -> tuple[Sequence[str], str | None] | None:
    """Returns the three fields of a date in lower case, and the order that they show, if any."""
    match = _DATE.fullmatch(text)
    if match is None:
        return None
    first, first_mark, second, second_mark, third, last_mark = match.groups()
    fields = (first, second, third)

    if last_mark:
        return (fields, "ymd") if first_mark + second_mark in ("年月", "년월") else None
    if first.isalpha():
        return fields, "mdy"
    if second.isalpha():
        return fields, "ymd" if len(first) == 4 else "dmy"
    if first_mark != second_mark or first_mark not in ("/", "-", "."):
        return None
    return fields, "ymd" if len(first) == 4 else None


def _exists(fields: Sequence[str], order: str) -> bool:
    year, month, day = (fields[order.index(letter)] for letter in "ymd")
    if month.isalpha():
        month = str(next((i + 1 for i, name in enumerate(_MONTHS) if name.startswith(month)), 0))
    if len(year) == 2:
        year = "20" + year
    try:
        datetime.date(int(year), int(month), int(day))
    except ValueError:
        return False
    return len(year) == 4 and len(month) <= 2 and len(day) <= 2


@functools.lru_cache(maxsize=4096)  # a column that may have codes is read to its end
def _read(text: str) -> tuple[Sequence[str], str | None, Sequence[str]]:
    """Returns the results of _split, and the orders in which the text is no date."""
    fields, shown = _split(text) or ((), None)
    return fields, shown, tuple(order for order in _ORDERS if not fields or not _exists(fields, shown or order))


def _are_days(days: set[int], years: set[int]) -> bool:
    """21.07.15 exists in two orders, but days run through a whole month while years change little."""
    return len(days) >= 20 and max(days) >= 28 and 2 * len(years) <= len(days)


class _Evidence:
    """What the values of a key show about their notation."""

    def __init__(self) -> None:
        self.iso = 0
        self.dates = 0  # that are not in ISO 8601
        self.periods = 0  # such as months and quarters
        self.others = 0
        self.shown: str | None = None  # by the first date that shows its own order
        self.codes = _codes.Evidence()

        # These attributes describe the dates that do not show their order.
        self.examples: set[str] = set()
        self.misfits = dict.fromkeys(_ORDERS, 0)
        self.first: set[int] = set()
        self.last: set[int] = set()
        self.long_years = False

    def add(self, value: Any) -> None:
        if isinstance(value, str) and len(value) <= _LONGEST:
            self._add_text(value.strip().lower())
        elif isinstance(value, datetime.date):
            self.iso += 1
            self.codes.add_iso(str(value))
        elif type(value).__name__ == "Period" and "/" not in str(value):  # a week is written as two dates
            self.periods += 1
        elif not _is_missing(value):
            self.others += 1

    def _add_text(self, text: str) -> None:
        if text in _MISSING:
            return
        if _PERIOD.fullmatch(text):
            self.periods += 1
            return
        if _ISO.fullmatch(text):
            self.iso += 1
            self.codes.add_iso(text)
            return

        fields, shown, misfits = _read(text)
        if len(misfits) == len(_ORDERS):
            self.others += 1
            return

        self.dates += 1
        self.codes.add_date(text, fields)
        if shown:
            self.shown = self.shown or shown
            return

        if len(self.examples) < _FEW_CODES:
            self.examples.add(text)
        for order in misfits:
            self.misfits[order] += 1
        self.first.add(int(fields[0]))
        self.last.add(int(fields[2]))
        self.long_years |= len(fields[2]) == 4

    def has_periods(self) -> bool:
        return self.periods >= max(_FEW_CODES, _USUAL * (self.periods + self.iso + self.dates + self.others))

    def has_dates(self) -> bool:
        times = self.iso + self.dates
        too_few = not self.shown and not self.long_years and len(self.examples) < _FEW_CODES
        return self.dates > 0 and times >= _USUAL * (times + self.periods + self.others) and not too_few

    def like_codes(self, key: str) -> bool:
        return self.codes.like_codes(key, self._possible() if self.examples else ["ymd"])

    def _possible(self) -> list[str]:
        """Returns the orders that the dates do not rule out."""
        fewest = min(self.misfits.values())
        return [order for order in _ORDERS if self.misfits[order] <= _PROOFS_PER_TYPO * fewest]

    def notation(self) -> str | None:
        """Returns the one that the values prove."""
        if not self.examples:
            return self.shown

        possible = self._possible()
        if possible == ["dmy", "ymd"] and _are_days(self.first, self.last):
            return "dmy"
        if possible == ["dmy", "ymd"] and _are_days(self.last, self.first):
            return "ymd"
        return possible[0] if len(possible) == 1 else None

    def settled(self) -> bool:
        """Reports whether further values are unlikely to change the result."""
        if self.others >= _ENOUGH_OTHERS and self.others > self.iso + self.dates + self.periods:
            return True
        if self.iso + self.dates + self.periods < _ENOUGH_DATES:
            return False

        # The first rows of a log may all have one version.
        may_be_codes = not (self.codes.explicit or self.codes.slashes or self.long_years)
        return not self.dates or not may_be_codes and self.notation() is not None


def of(table: Table, columns: Columns, wanted: Callable[[str], bool]) -> dict[str, str]:
    """Returns the notation for each wanted key that needs one. Warns if the table does not prove it."""
    if table.sparse:
        return {}

    scanned = sorted(_scan(table, columns).items())
    dated = {key: evidence for key, evidence in scanned if evidence.has_dates() and not evidence.like_codes(key)}
    proven: list[str] = list(filter(None, {evidence.notation() for evidence in dated.values() if evidence.examples}))

    chosen = {key: "period" for key, evidence in scanned if evidence.has_periods() and wanted(key)}
    for key in filter(wanted, dated):
        notation = dated[key].notation()
        if notation is None and len(proven) == 1 and not dated[key].misfits[proven[0]]:
            notation = proven[0]

        if notation:
            chosen[key] = notation
        else:
            warnings.warn("dates such as %r in the column %r are taken for texts, because X does not prove the order "
                          'of day, month and year. Declare it in config, as in {"kind": "time", "notation": "dmy"}'
                          % (min(dated[key].examples), key))
    return chosen


def _scan(table: Table, columns: Columns) -> dict[str, _Evidence]:
    """Reads a table until all its columns are settled."""
    found: dict[str, _Evidence] = {}
    settled = set()
    for part in _parts(table):
        for key, values in part:
            name = columns._name(key)
            if name not in settled and _observe(found, name, values):
                settled.add(name)
        if len(settled) == table.width:
            break
    return found


def _observe(found: dict[str, _Evidence], key: str, values: Iterable[Any]) -> bool:
    """Adds values to the evidence of a key and of its members. Reports whether these are settled."""
    for value in values:
        members = value if isinstance(value, Mapping) else _nested.struct(value)
        if members is not None:
            settled = [_observe(found, "%s/%s" % (key, name), [member]) for name, member in members.items()]
            if settled and all(settled):
                return True
            continue

        is_number = isinstance(value, (int, float)) and value == value
        if is_number and key not in found:  # so that wide tables of numbers cost nothing
            return True
        evidence = found[key] = found.get(key) or _Evidence()
        evidence.add(value)
        if evidence.settled():
            return True
    return False
