"""Tells dates from versions, part numbers and scores that resemble them, by the rules of jubatus learn."""

import datetime
import re
from collections.abc import Iterable, Sequence

_MAX_KEPT = 40000  # different values of a column; a century has fewer days

# Made-up and seasonal dates stop somewhat short of the ends of months and years.
_LATE_DAY = 25
_LATE_MONTH = 10
_FULL_MONTH = 20

_FAR_FUTURE = 2040
_DECADES = 50  # years
_CENTURY_PIVOT = 69  # the first two-digit year that belongs to the 20th century
_LONG_SERIES = 13
_RARELY = 0.05

_ISO_DAY = re.compile(r"(\d{4})-(\d\d)-(\d\d)")
_WORD_START = re.compile(r"([a-z])([A-Z])")
_DATE_NAME = re.compile(r"(^|[^a-z])(dates?|day|dt|fecha|week|month|time|datetime|timestamp|born|dob)($|[^a-z])"
                        r"|(^|[^a-z])(at|on)$|datum|birth|[日날]")
_CODE_NAME = re.compile(r"version|(^|[^a-z])(ver|release|revision|rev|build|kernel|firmware|fw|part|lot|batch|sku"
                        r"|serial|account|code|id|no|number|ip|score)s?($|[^a-z])")

Days = list[datetime.date]  # different ones, in ascending order


class Evidence:
    """What the values of a key show about whether they are dates at all."""

    def __init__(self) -> None:
        self.explicit = False  # whether a date has more than three numbers, such as a time of day or a month's name
        self.slashes = False
        self.triples: set[tuple[str, ...]] = set()  # the different dates that are not in ISO 8601
        self.iso_days: set[tuple[str, ...]] = set()

    def add_date(self, text: str, fields: Sequence[str]) -> None:
        self.explicit = self.explicit or bool(text.strip("0123456789./-"))
        if not self.explicit and len(self.triples) < _MAX_KEPT:
            self.triples.add(tuple(fields))
            self.slashes = self.slashes or "/" in text

    def add_iso(self, text: str) -> None:
        """Proves nothing, because some of the codes like 2024-1-4 are also like 2024-10-14."""
        day = _ISO_DAY.match(text)
        if day and not self.explicit and len(self.iso_days) < _MAX_KEPT:
            self.iso_days.add(day.groups())

    def like_codes(self, key: str, orders: Iterable[str]) -> bool:
        """Reports whether the values are more likely codes than dates, in each of some orders."""
        words = _WORD_START.sub(r"\1 \2", key.rpartition("/")[2]).lower()
        if self.explicit or not self.triples or _DATE_NAME.search(words):
            return False
        return all(self._like_codes_in(order, bool(_CODE_NAME.search(words))) for order in orders)

    def _like_codes_in(self, order: str, named_as_codes: bool) -> bool:
        """Codes need two of three signs: an unusual notation, values that count, and their name."""
        days = self._days(order)
        if not _have_usual_years(days):
            return True

        fields = {field for triple in self.triples for field in triple}
        unpadded = any(len(field) == 1 for field in fields)
        zeros = any(len(field) == 2 and field[0] == "0" for field in fields)
        long_years = any(len(field) == 4 for field in fields)
        long_years_last = any(len(triple[2]) == 4 for triple in self.triples)

        usual_notation = self.slashes or long_years_last or long_years and zeros and not unpadded
        counting = _count_up(days, long_years, unpadded and not zeros)
        suspect_name = named_as_codes and (counting or not _follow_calendar(days))

        if usual_notation:
            return counting and suspect_name
        return counting or suspect_name

    def _days(self, order: str) -> Days:
        days = set()
        for fields in self.triples | self.iso_days:
            own_order = "ymd" if len(fields[0]) == 4 else order
            year, month, day = (fields[own_order.index(letter)] for letter in "ymd")
            if len(year) == 2:
                year = ("20" if int(year) < _CENTURY_PIVOT else "19") + year

            try:
                if len(year) == 4:
                    days.add(datetime.date(int(year), int(month), int(day)))
            except ValueError:  # a typo, or a date in another order
                pass
        return sorted(days)


def _have_usual_years(days: Days) -> bool:
    """Reports whether at least half of the years could be those of records, also in the Buddhist era."""
    usual = sum(1500 <= day.year <= 2100 or 2450 <= day.year <= 2650 or day.year in (1, 9999) for day in days)
    return 2 * usual >= len(days)


def _count_up(days: Days, long_years: bool, never_padded: bool) -> bool:
    """Reports whether a part of the days behaves like a counter, which ignores the lengths of months and years."""
    if len(days) < 2:
        return False
    days_of_month = {day.day for day in days}
    months = {day.month for day in days}
    years = {day.year for day in days}

    regular = _are_regular(days)
    if regular and len(months) > 1:
        return False

    # 5.15.10 to 5.15.99 would be the same day of 90 years, of which many have not begun.
    if 2 * len(days_of_month) * len(months) <= len(years) and not long_years:
        return never_padded or max(years) >= _FAR_FUTURE
    if regular:
        return False

    # Two-digit years in the 30s are too late for events, and too early for births.
    in_thirties = any(year // 10 == 203 for year in years)
    if in_thirties and max(years) - min(years) >= _DECADES and not long_years:
        return True

    periods = _count_months(days)
    full_months = len(days) >= _FULL_MONTH * periods and max(days_of_month) >= _LATE_DAY
    seasonal = full_months and (long_years or not never_padded)

    chance = 1.0
    if len(years) > 1 and not seasonal:
        chance *= _chance_to_stay_low(months, _LATE_MONTH, periods)
    if len(days_of_month) > 1:
        chance *= _chance_to_stay_low(days_of_month, _LATE_DAY, len(days))
    return chance < _RARELY


def _count_months(days: Days) -> int:
    return len({(day.year, day.month) for day in days})


def _chance_to_stay_low(values: set[int], limit: int, n: int) -> float:
    """Returns the probability that n random numbers up to a limit are as low as the values."""
    return min(max(values) / limit, 1.0) ** n


def _are_regular(days: Days) -> bool:
    """Reports whether the days are a series, such as working days, weeks or months, of which some may be missing."""
    gaps = sorted((later - earlier).days for earlier, later in zip(days, days[1:]))
    if not gaps:
        return False

    step = gaps[(len(gaps) - 1) // 2]
    tolerance = min(step // 4, 7)
    steady = sum(abs(gap - step) <= tolerance for gap in gaps)

    repeats = steady > 1 or step == 1
    covers_period = 2 * step * len(gaps) >= sum(gaps)
    return repeats and 3 * steady >= 2 * len(gaps) and covers_period


def _follow_calendar(days: Days) -> bool:
    """Reports whether the days run through whole months, or are a series that continues in another month."""
    days_of_month = {day.day for day in days}
    fill_months = len(days_of_month) >= _FULL_MONTH and max(days_of_month) >= 28

    # The first days of a few months are also the first patches of a few versions.
    unlike_patches = len(days) >= _LONG_SERIES or max(days_of_month) > 12
    return fill_months or _are_regular(days) and _count_months(days) > 1 and unlike_patches
