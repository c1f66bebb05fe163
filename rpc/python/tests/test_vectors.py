"""Tests that vectors are sent like their single elements."""

import unittest
from unittest import mock

from jubatus import Datum
from jubatus.common import _encoding, _vectors
from jubatus.common.client import ConvertingClient
from jubatus.common.types import TDatum, TList
from jubatus.msgpack import packb

try:
    import numpy
    import pandas
except ImportError:
    pandas = None

VECTOR = [0.1, -0.0, 2.5, 100.0, 7.0] * 4


def one_by_one(row):
    with mock.patch.object(_vectors, "floats", return_value=None):
        return packb(TDatum().convert(row))


class VectorsTest(unittest.TestCase):
    def check(self, row):
        for form in row, Datum.of(row):
            self.assertEqual(packb(ConvertingClient.argument(TDatum(), form)), one_by_one(row))

    def test_lists(self):
        for first in 0.5, 0, True, 10 ** 15, -2 ** 63, float("nan"), float("inf"), None, "a", VECTOR:
            for key in "v", "", "%d", "\udc80", "é" * 300, 3:
                vector = [first, *VECTOR]
                self.check({"a": 1, key: vector, "b": {"c": tuple(vector)}, "d": "text"})

    def test_sizes(self):
        for size in 0, 1, 15, 16, 384, 8193:
            self.check({"v": [i / 3 for i in range(size)]})

    def test_elements_are_not_converted_singly(self):
        with mock.patch.object(Datum, "_add", side_effect=AssertionError):
            ConvertingClient.argument(TDatum(), {"v": VECTOR, "w": (0, *VECTOR)})

    @unittest.skipUnless(pandas, "needs pandas")
    def test_arrays(self):
        arrays = [numpy.array(VECTOR).astype(kind) for kind in ("f2", "f4", ">f8", "i1", "u8", "?", "m8[s]", "O")]
        arrays += numpy.array([*VECTOR, numpy.nan]), numpy.full(20, 2 ** 60)
        for array in arrays:
            self.check(array)
            self.check({"v": array, "w": list(array), "x": numpy.stack([array, array])})

        rows = [{"name": "a", "v": array} for array in [None, *arrays]]
        self.assertEqual(list(_encoding.rows(TList(TDatum()), pandas.DataFrame(rows))), list(map(one_by_one, rows)))
