"""Every kind of value that the Python client takes, for clients_steps.py. Each comes as two values that differ.

The fixtures "clients" have learned these values, so none of them may change.
"""

import collections
import dataclasses
import datetime
import decimal
import fractions
import uuid

import numpy
import pandas
import polars
import pyarrow

Point = collections.namedtuple("Point", "x y")


@dataclasses.dataclass
class Size:
    width: float


class Row(tuple):
    """Stores its names as a Row of Spark does."""

    def __new__(cls, **fields):
        row = super().__new__(cls, fields.values())
        row.__fields__ = list(fields)
        return row


class SparseVector:
    """Has the attributes of Spark's."""

    def __init__(self, size, indices, values):
        self.size, self.indices, self.values = size, indices, values

    def toArray(self):
        raise MemoryError


def word(side):
    return ("left", "right")[side]


def midnight(side, zone=None):
    return datetime.datetime(2024, 5, 3 + side, tzinfo=zone)


def stored_vector(size, indices, values):
    return {"type": int(indices is None), "size": size, "indices": indices, "values": values}


# Each function returns the value for the side 0 or 1.
PLAIN = {
    "float": float,
    "bool": bool,
    "text": word,
    "bytes": lambda side: word(side).encode(),
    "long_integer": lambda side: 2 ** 62 + side,
    "decimal": decimal.Decimal,
    "fraction": lambda side: fractions.Fraction(side, 3),
    "numpy_number": numpy.float32,
    "date": lambda side: midnight(side).date(),
    "datetime": midnight,
    "zoned_datetime": lambda side: midnight(side, datetime.UTC),
    "time": lambda side: datetime.time(8 + side),
    "time_with_fraction": lambda side: datetime.time(8, 0, 0, 250000 * (1 + side)),
    "local_date": lambda side: midnight(10 + side).strftime("%d.%m.%Y"),
    "date_with_month_name": lambda side: "%d May 2024" % (3 + side),
    "timedelta": datetime.timedelta,
    "period": lambda side: pandas.Period(midnight(side), "D"),
    "bin": lambda side: pandas.Interval(side, side + 1),
    "interval": lambda side: pyarrow.MonthDayNano([side, 2, 0]),
    "intervals": lambda side: [pyarrow.MonthDayNano([side, 2, 0])],
    "list": lambda side: [side, 2],
    "set": lambda side: {word(side), "up"},
    "embedding": lambda side: numpy.arange(40.0) * (side - 0.5),
    "embedding_as_list": lambda side: [i * (side - 0.5) for i in range(40)],
    "embedding_of_float32": lambda side: numpy.arange(40, dtype="f4") / 3 * (side - 0.5),
    "dictionary": lambda side: {"x": side},
    "pairs": lambda side: [("hand", word(side)), ("foot", "both")],
    "pairs_with_numbers": lambda side: [(word(side), 2.5)],
    "pairs_in_dictionary": lambda side: {"of": [("hand", word(side))]},
    "tuple_of_numbers": lambda side: Point(side, 2),
    "tuple_of_texts": lambda side: Point(word(side), "up"),
    "tuple_of_bytes": lambda side: Point(word(side).encode(), b"\0"),
    "tuple_of_both": lambda side: Point(word(side), side),
    "tuple_of_tuples": lambda side: Point(Point(side, 2), Point(3, None)),
    "tuple_of_dictionaries": lambda side: Point({"at": Point(side, 2)}, None),
    "tuple_of_datetimes": lambda side: Point(midnight(side), None),
    "tuple_in_dictionary": lambda side: {"at": Point(side, 2)},
    "tuple_beside_dictionary": lambda side: [{"x": 1}, Point(side, 2)],
    "tuples_of_numbers": lambda side: [Point(side, 2)] * (1 + side),
    "tuples_of_texts": lambda side: [Point(word(side), "up")] * 2,
    "tuples_as_vector": lambda side: [Point(side - 0.5, i / 20) for i in range(20)],
    "spark_row": lambda side: Row(x=side, y=2),
    "numpy_record": lambda side: numpy.array([(side, midnight(side))], [("x", "f8"), ("at", "M8[ns]")])[0],
    "dense_vector": lambda side: stored_vector(None, None, [side - 0.5, 2.0]),
    "sparse_vector": lambda side: stored_vector(40, [side], [1.0]),
    "huge_vector": lambda side: stored_vector(1 << 20, [side], [1.0]),
    "vectors": lambda side: [stored_vector(None, None, [side - 0.5])],
    "datetimes": lambda side: [midnight(side)],
    "datetimes_and_dates": lambda side: [midnight(side), datetime.date(2020, 1, 1), datetime.date(2020, 1, 2)],
    "zoned_datetimes": lambda side: {midnight(side, datetime.UTC)},
    "timestamps": lambda side: [pandas.Timestamp(midnight(side)), pandas.NaT],
    "numpy_datetimes": lambda side: numpy.array([midnight(side)], "M8[ns]"),
    "times": lambda side: [datetime.time(8, 0, 0, 250000 * (1 + side))],
}

# The client of 1.5.0 refuses these.
SINCE_1_6 = {
    "dataclass": Size,
    "uuid": lambda side: uuid.UUID(int=side),
    "spark_vector": lambda side: SparseVector(3, [side], [1.0]),
}

TEXT_MAP = pyarrow.map_(pyarrow.string(), pyarrow.string())

# These have a type of Arrow.
TYPED = {
    "map_of_texts": (TEXT_MAP, PLAIN["pairs"]),
    "map_of_numbers": (pyarrow.map_(pyarrow.string(), pyarrow.float64()), PLAIN["pairs_with_numbers"]),
    "map_by_integer": (pyarrow.map_(pyarrow.int32(), pyarrow.float64()), lambda side: [(7, side)]),
    "map_by_bool": (pyarrow.map_(pyarrow.bool_(), pyarrow.float64()), lambda side: [(True, side)]),
    "map_of_maps": (pyarrow.map_(pyarrow.string(), TEXT_MAP), lambda side: [("of", PLAIN["pairs"](side))]),
    "map_in_struct": (pyarrow.struct([("of", TEXT_MAP)]), PLAIN["pairs_in_dictionary"]),
    "maps": (pyarrow.list_(TEXT_MAP), lambda side: [PLAIN["pairs"](side)]),
    "datetimes": (pyarrow.list_(pyarrow.timestamp("us")), PLAIN["datetimes"]),
    "time_with_fraction": (pyarrow.time64("us"), PLAIN["time_with_fraction"]),
    "sparse_vector": (None, PLAIN["sparse_vector"]),
}

FROM_ARROW = {
    "arrow": lambda table: table,
    "polars": polars.from_arrow,
    "pandas_of_objects": lambda table: table.to_pandas(),
    "pandas_of_arrow": lambda table: table.to_pandas(types_mapper=pandas.ArrowDtype),
}

CONTAINERS = ["rows", "pandas", *FROM_ARROW]


def kinds(container, release):
    """Returns the names of the values that a release's client takes in a container."""
    if container in FROM_ARROW:
        return list(TYPED)
    return list(PLAIN) if release == "1.5.0" else [*PLAIN, *SINCE_1_6]


def rows(names, sides):
    makers = {**PLAIN, **SINCE_1_6}
    return [{name: makers[name](side) for name in names} for side in sides]


def arrow_table(names, sides):
    columns = {}
    for name in names:
        kind, make = TYPED[name]
        columns[name] = pyarrow.array(map(make, sides), kind)
    return pyarrow.table(columns)


def table(container, names, sides):
    """Returns a table with a column for each name, and a row for each side."""
    if container in FROM_ARROW:
        return FROM_ARROW[container](arrow_table(names, sides))
    return pandas.DataFrame(rows(names, sides)) if container == "pandas" else rows(names, sides)


def examples(container, names, sides):
    """Returns the same rows as a table for a classifier's train."""
    labels = list(map(word, sides))
    if container in FROM_ARROW:
        data = arrow_table(names, sides).to_struct_array()
        return FROM_ARROW[container](pyarrow.table({"label": labels, "data": data}))

    data = rows(names, sides)
    return pandas.DataFrame({"label": labels, "data": data}) if container == "pandas" else zip(labels, data)
