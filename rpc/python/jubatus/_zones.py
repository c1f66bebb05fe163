"""Finds the zones that the times of a table name. A text shows only its offset, from which the program infers one."""

import datetime
import re
from collections.abc import Iterable
from typing import Any

_DATEUTIL_FILE = re.compile(r"tzfile\('(?:.*/zoneinfo/)?([^/].*)'\)")


def common(values: Iterable[Any]) -> str | None:
    """Returns the name of the zone that all values have, if they are times and it has one."""
    names = {_name(getattr(value, "tzinfo", None)) for value in values}
    return names.pop() if len(names) == 1 else None


def _name(zone: datetime.tzinfo | None) -> str | None:
    """Returns the name of UTC, or of a zone of zoneinfo, pytz or dateutil."""
    if zone is datetime.UTC:
        return "UTC"
    name = getattr(zone, "key", None) or getattr(zone, "zone", None)
    if isinstance(name, str):
        return name
    file = _DATEUTIL_FILE.fullmatch(repr(zone))
    return file[1] if file else None
