"""Finds the time zones of a table's columns, by the rules of jubatus learn."""

import contextlib
import datetime
import re
import warnings
import zoneinfo
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ._tables import Columns, Table, _is_missing, _parts
from .common import _nested

_MIN_ROWS = 10  # fewer rows of a stream from many zones often have one zone by chance

# A zone for each common rule of daylight saving time. Texts name no zone, but their offsets can follow such a rule.
_SEASONAL = ("America/New_York", "America/Chicago", "America/Denver", "America/Los_Angeles", "America/Anchorage",
             "America/Halifax", "America/St_Johns", "Europe/London", "Europe/Berlin", "Europe/Athens",
             "Australia/Sydney", "Australia/Adelaide", "Pacific/Auckland", "America/Santiago", "Asia/Jerusalem",
             "Africa/Cairo")

# These offsets occur in _SEASONAL, but far more often in places without daylight saving time.
_YEAR_ROUND = ("-03:00", "+03:00")

_TIME = re.compile(r"\s*(\d{4}-\d\d-\d\d[T ]\d\d:\d\d)(?::\d\d(?:[.,]\d+)?)? ?(?:Z|([-+]\d\d):?(\d\d)?)\s*")
_DATEUTIL_FILE = re.compile(r"tzfile\('(?:.*/zoneinfo/)?([^/].*)'\)")


class _Evidence:
    """The zones that agree with all times of a key so far."""

    def __init__(self, first: datetime.datetime) -> None:
        self.name = _name(first.tzinfo)
        self.offset = first.utcoffset()
        self.seasonal = _seasonal_zones()
        if not self.seasonal and self.offset:
            self.offset = None  # without a database of zones, it may be that of only one season

    def add(self, time: datetime.datetime) -> None:
        """Rules out the zones that do not fit a time."""
        offset = time.utcoffset()
        if self.name and self.name != _name(time.tzinfo):
            self.name = None
        if self.offset != offset:
            self.offset = None
        with contextlib.suppress(OverflowError, ValueError):  # the years 1 and 9999 occur as placeholders
            self.seasonal = [zone for zone in self.seasonal
                             if datetime.datetime.fromtimestamp(time.timestamp(), zone).utcoffset() == offset]

    def zones(self) -> list[str]:
        """Returns the zones that fit, the likeliest first. Times of one season fit both an offset and a rule."""
        if self.name:
            return [self.name]
        seasonal = [str(zone) for zone in self.seasonal[:1]]
        if self.offset is None:
            return seasonal
        if not self.offset:
            return ["UTC"]
        fixed = str(datetime.timezone(self.offset))[len("UTC"):]
        return [fixed, *seasonal] if fixed in _YEAR_ROUND else [*seasonal, fixed]


_Found = dict[str, _Evidence | None]  # None for a key that has other values than times with offsets


def of(table: Table, columns: Columns, wanted: Callable[[str], bool]) -> dict[str, str]:
    """Returns the zone for each wanted key whose values are all times in one zone. Warns if it is a guess."""
    if table.sparse or table.count < _MIN_ROWS:
        return {}

    chosen = {}
    for key, evidence in sorted(_scan(table, columns).items()):
        zones = evidence.zones() if evidence and wanted(key) else []
        if zones:
            chosen[key] = zones[0]
        if len(zones) > 1:
            warnings.warn("the times in the column %r do not show whether they follow daylight saving time. "
                          "The model converts them to %s; if that is wrong, pass times with a named zone, "
                          "or declare a zone such as %s in config" % (key, zones[0], zones[1]))
    return chosen


def _scan(table: Table, columns: Columns) -> _Found:
    """Reads a table until further rows cannot change the result."""
    found: _Found = {}
    settled = set()  # columns
    for part in _parts(table):
        for key, values in part:
            name = columns._name(key)
            if name not in settled:
                _observe(found, name, values)
            if name not in found:
                continue

            evidence = found[name]
            if evidence is None or (evidence.name and name in table.zoned):
                settled.add(name)
        if len(settled) == table.width:
            break
    return found


def _observe(found: _Found, key: str, values: Iterable[Any]) -> None:
    for value in values:
        if key in found and found[key] is None:
            return
        members = value if isinstance(value, Mapping) else _nested.struct(value)
        if members is not None:
            for name, member in members.items():
                _observe(found, "%s/%s" % (key, name), [member])
            continue

        time = _time(value)
        if time is not None:
            evidence = found[key] = found.get(key) or _Evidence(time)
            evidence.add(time)
        elif not _is_blank(value):
            found[key] = None


def _is_blank(value: Any) -> bool:
    return not value.strip() if isinstance(value, str) else _is_missing(value)


def _time(value: Any) -> datetime.datetime | None:
    """Returns a value as a time, or None unless it is one with an offset."""
    if isinstance(value, datetime.datetime):
        return None if value.tzinfo is None else value

    match = _TIME.fullmatch(value) if isinstance(value, str) else None
    if match is None:
        return None
    try:
        return datetime.datetime.fromisoformat("%s%s:%s" % (match[1], match[2] or "+00", match[3] or "00"))
    except ValueError:
        return None


def _name(zone: datetime.tzinfo | None) -> str | None:
    """Returns the name of UTC, or of a zone of zoneinfo, pytz or dateutil."""
    if zone is datetime.UTC:
        return "UTC"
    name = getattr(zone, "key", None) or getattr(zone, "zone", None)
    if isinstance(name, str):
        return name
    file = _DATEUTIL_FILE.fullmatch(repr(zone))
    return file[1] if file else None


def _seasonal_zones() -> list[datetime.tzinfo]:
    """Returns the zones of _SEASONAL, or none on a machine without a database of zones."""
    try:
        return list(map(zoneinfo.ZoneInfo, _SEASONAL))
    except zoneinfo.ZoneInfoNotFoundError:
        return []
