"""Tests how structs, maps and vectors become the values of a datum."""

import collections
import dataclasses
import enum
import unittest
import warnings

from jubatus import Datum
from jubatus._tables import Columns, Table

Point = collections.namedtuple("Point", "x y")


@dataclasses.dataclass
class Place:
    x: float
    y: object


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


class Model:
    """Has the method with which pydantic writes a model."""

    def __init__(self, dumped):
        self.dumped = dumped

    def model_dump(self):
        return self.dumped


class NestedTest(unittest.TestCase):
    def test_structs_keep_their_names(self):
        for struct in dict, Point, Place, Row:
            datum = Datum.of(struct(x=1, y=[struct(x=2, y={"k": struct(x=3, y=None)})]))
            self.assertEqual(dict(datum), {"x": 1, "y[0]/x": 2, "y[0]/y/k/x": 3}, struct)
            self.assertEqual(Table([struct(x=1, y=2)]).names, ["x", "y"])

    def test_sparse_vectors(self):
        self.assertEqual(dict(Datum.of({"v": SparseVector(2, [1], [5.0])})), {"v[0]": 0, "v[1]": 5})
        self.assertEqual(dict(Datum.of({"v": SparseVector(1 << 30, [9], [5.0])})), {"v/9": 5})
        with self.assertRaisesRegex(ValueError, "indices"):
            Datum.of({"v": SparseVector(2, [2], [5.0])})

    def test_pairs_are_a_map(self):
        self.assertEqual(dict(Datum.of({"m": [("a", 1), ("b", [("c", 2)])]})), {"m/a": 1, "m/b/c": 2})
        self.assertEqual(dict(Datum.of({"m": [["a", 1]]})), {"m[0][0]": "a", "m[0][1]": 1})

    def test_pairs_with_a_repeated_key_remain_arrays(self):
        with self.assertWarnsRegex(UserWarning, "If it is a map"):
            self.assertEqual(dict(Datum.of({"m": [("a", 1), ("a", 2)]}))["m[1][1]"], 2)

    def test_member_of_an_enum_is_its_value(self):
        red = enum.Enum("Color", {"RED": "r"}, type=str).RED
        self.assertEqual(dict(Datum.of({"c": red, "all": [red], "by": {red: 1}})), {"c": "r", "all[0]": "r", "by/r": 1})

    def test_bytes_remain_binary(self):
        self.assertEqual(Datum.of({"a": {"b": b"text"}}).binary_values, [("a/b", b"text")])

    def test_rows_with_other_names_are_matched_by_position(self):
        def encoded(fitted, row):
            return list(Columns(Table([fitted]), "Model").data(Table([row]), False, str))

        for fitted, row in (Row(x=1, y=2), Row(a=1, b=2)), ({"x": 1}, Row(a=1)):
            with self.assertWarnsRegex(UserWarning, "by position"):
                self.assertEqual(encoded(fitted, row), encoded(fitted, fitted))
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            for fitted in Row(x=1, y=2), (2, 1):
                self.assertEqual(encoded(fitted, Row(y=2, x=1)), encoded(fitted, fitted))

    def test_row_with_repeated_names_loses_no_value(self):
        joined = Row(a=1, b=2)
        joined.__fields__ = ["id", "id"]
        self.assertEqual(dict(Datum.of({"v": joined})), {"v[0]": 1, "v[1]": 2})

    def test_dictionary_that_is_no_vector(self):
        for size in 1, "large":
            datum = Datum.of({"v": {"type": 0, "size": size, "indices": [3], "values": [5]}})
            self.assertEqual(dict(datum), {"v/type": 0, "v/size": size, "v/indices[0]": 3, "v/values[0]": 5})

    def test_pydantic_model_is_its_dump(self):
        for dumped in {"keys": 3}, {}, [1, 2], "id":
            self.assertEqual(dict(Datum.of({"v": Model(dumped)})), dict(Datum.of({"v": dumped})))

    def test_documented_ways_to_keep_earlier_keys(self):
        dense = {"type": 1, "size": None, "indices": None, "values": [5]}
        datum = Datum.of({"p": tuple(Point(1, 2)), "v": {**dense, "unused": None}})
        self.assertEqual(dict(datum), {"p[0]": 1, "p[1]": 2, "v/type": 1, "v/values[0]": 5})
