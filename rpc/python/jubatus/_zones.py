"""Finds the time zones of a table's columns."""

import datetime
import re
from typing import Any, Dict, Iterable, Mapping, Optional

from ._tables import Columns, Table, _is_missing, _parts
from .common import _nested

_TIME = re.compile(r"\s*\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)? ?(?:Z|([-+]\d\d):?(\d\d)?)\s*")
_DATEUTIL_FILE = re.compile(r"tzfile\('(?:.*/zoneinfo/)?([^/].*)'\)")


def of(table: Table, columns: Columns) -> Dict[str, str]:
    """Returns the zone for each key whose values are all times in one zone."""
    if table.sparse:
        return {}

    zones: Dict[str, Optional[str]] = {}  # None once a key is known to have none
    ruled_out = set()  # columns
    for part in _parts(table):
        for key, values in part:
            name = columns._name(key)
            _observe(zones, name, values)
            if name in zones and zones[name] is None:
                ruled_out.add(name)
        if len(ruled_out) == table.width:
            break
    return {key: zone for key, zone in sorted(zones.items()) if zone}


def _observe(zones: Dict[str, Optional[str]], key: str, values: Iterable[Any]) -> None:
    for value in values:
        if key in zones and zones[key] is None:
            return
        members = value if isinstance(value, Mapping) else _nested.struct(value)
        if members is not None:
            for name, member in members.items():
                _observe(zones, "%s/%s" % (key, name), [member])
            continue

        zone = _zone(value)
        if zone is not None:
            zones[key] = zone if zones.get(key, zone) == zone else None
        elif not _is_blank(value):
            zones[key] = None


def _is_blank(value: Any) -> bool:
    return not value.strip() if isinstance(value, str) else _is_missing(value)


def _zone(value: Any) -> Optional[str]:
    """Returns the IANA name of a time's zone, or else its offset. Other values have none."""
    if isinstance(value, datetime.datetime) and value.tzinfo is not None:
        return _name(value.tzinfo) or _offset(value.isoformat())
    return _offset(value) if isinstance(value, str) else None


def _name(zone: datetime.tzinfo) -> Optional[str]:
    """Returns the name of a zone of zoneinfo, pytz or dateutil."""
    name = getattr(zone, "key", None) or getattr(zone, "zone", None)
    if isinstance(name, str):
        return name
    file = _DATEUTIL_FILE.fullmatch(repr(zone))
    return file[1] if file else None


def _offset(text: str) -> Optional[str]:
    time = _TIME.fullmatch(text)
    if time is None:
        return None
    offset = "%s:%s" % (time[1] or "+00", time[2] or "00")
    return "UTC" if offset[1:] == "00:00" else offset
