"""Tests when the client asks for a model's columns, and what it sends if they do not decide a value's form.

TestReleasedPythonClients in integration/compat tries each kind of value with real models.
"""

import collections
import contextlib
import datetime
import pickle
import unittest
import warnings
from unittest import mock

import jubatus
from jubatus import Datum
from jubatus.common import _evidence, _forms

from test_rpc import Server

Point = collections.namedtuple("Point", "x y")

ROW = {"at": Point(1, 2)}
EARLIER = {"at[0]": 1, "at[1]": 2}
PRESENT = {"at/x": 1, "at/y": 2}

TIMES = {"on": [datetime.datetime(2024, 5, 1)]}
FULL = {"on[0]": "2024-05-01T00:00:00"}
SHORT = {"on[0]": "2024-05-01"}


def column(key, count=10, kind="number", frequent=()):
    return [key, kind, False, count, 0.0, 0.0, 0, frequent]


class FormsTest(unittest.TestCase):
    def setUp(self):
        self.columns = [column("at[0]")]
        self.error = None  # of get_columns
        self.fetches = 0
        self.received = None

        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(warnings.catch_warnings())
        warnings.simplefilter("error")
        self.clock = stack.enter_context(mock.patch.object(_forms, "time")).monotonic
        self.clock.return_value = 0

        server = stack.enter_context(Server(self.handle))
        self.model = stack.enter_context(jubatus.connect("127.0.0.1:%d" % server.port, timeout=0)).anomaly

    def handle(self, peer):
        while True:
            request = peer.request()
            method, args = request[2:]
            if method == "get_columns":
                self.fetches += 1
                if self.error is EOFError:
                    return
                peer.answer(request, self.columns, self.error)
            elif method == "calc_score":
                self.received = dict(Datum.from_msgpack(args[1]))
                peer.answer(request, 0.0)
            else:
                peer.answer(request, True)

    def sent(self, row):
        self.model.calc_score(row)
        return self.received

    def expire(self):
        self.clock.return_value += 1

    def become(self, *columns):
        self.columns = columns
        self.expire()

    def assertUncertain(self, row, want):
        with self.assertWarnsRegex(UserWarning, "cannot tell in which form"):
            self.assertEqual(self.sent(row), want)

    def test_other_values_need_no_columns(self):
        self.sent({"a": (1, 2), "b": {"c": datetime.datetime(2024, 5, 1)}, "d": [datetime.time(8)]})
        self.sent(Point(1, 2))
        self.assertEqual(self.fetches, 0)

    def test_columns_are_cached_until_the_model_may_be_another(self):
        model = self.model
        for event in self.expire, model.clear, lambda: model.load("night"), lambda: model.set_name("other"):
            self.become(column("at[0]"))
            self.assertEqual(self.sent(ROW), EARLIER)

            self.columns = []
            self.assertEqual(self.sent(ROW), EARLIER)

            event()
            self.assertEqual(self.sent(ROW), PRESENT)

    def test_columns_that_do_not_come_from_an_array(self):
        for other in column("at", kind="category"), column("at", 0, "vector"), column("that[0]"):
            self.become(other)
            self.assertEqual(self.sent(ROW), PRESENT)

    def test_pairs_stay_an_array_for_a_model_that_has_learned_one(self):
        self.become(column("m[0][1]"))
        self.assertEqual(self.sent({"m": [("a", 1)]}), {"m[0][0]": "a", "m[0][1]": 1})
        self.become()
        self.assertEqual(self.sent({"m": [("a", 1)]}), {"m/a": 1})

    def test_longer_array_than_the_learned_ones(self):
        self.become(column("way[0][0]"))
        self.assertEqual(self.sent({"way": [None, Point(1, 2)]}), {"way[1][0]": 1, "way[1][1]": 2})

    def test_model_with_both_forms(self):
        for count, want in (9, EARLIER), (10, PRESENT):
            self.become(column("at[0]", 10), column("at/x", count), column("at/y", count))
            self.assertUncertain(ROW, want)

    def test_model_without_columns(self):
        unknown_method = 1
        for self.error in unknown_method, "the model has no columns":
            self.expire()
            self.assertEqual(self.sent(ROW), PRESENT)
            self.sent(ROW)
        self.assertEqual(self.fetches, 2)

    @mock.patch.object(_evidence, "_MAX_COLUMNS", 2)
    def test_model_with_too_many_columns(self):
        self.become(column("a"), column("b"))
        self.assertUncertain(ROW, PRESENT)

    def test_outage_is_not_cached_and_keeps_the_columns(self):
        self.error = "this server is not ready"
        self.assertUncertain(ROW, PRESENT)

        self.error = None
        self.assertEqual(self.sent(ROW), EARLIER)

        self.error = "this server is not ready"
        self.expire()
        self.assertEqual(self.sent(ROW), EARLIER)

    def test_lost_connection_fails_the_call(self):
        self.error = EOFError
        with self.assertRaises(jubatus.TransportError) as caught:
            self.model.add_bulk([ROW])
        self.assertEqual((caught.exception.learned, caught.exception.uncertain), (0, 0))

    def test_new_time_is_spelled_like_the_learned_ones(self):
        for learned, want in ("2020-01-01T08:00:00+00:00", FULL), ("2020-01-01T08:00:00Z", SHORT), ("never", SHORT):
            self.become(column("on", kind="set", frequent=[[learned, 10]]))
            self.assertEqual(self.sent(TIMES), want)

    def test_times_without_frequent_values(self):
        self.become(column("on", kind="set"))
        self.assertUncertain(TIMES, SHORT)

        for frequent in [["2020-01-01T00:00:00", 1]], []:
            self.become(column("on", kind="set", frequent=frequent))
            self.assertEqual(self.sent(TIMES), FULL)

    def test_one_datum_serves_models_of_both_forms(self):
        Local = collections.namedtuple("Local", "x y")  # which cannot be pickled
        datum = pickle.loads(pickle.dumps(Datum.of({"at": Local(1, 2)})))
        datum.add_number("at/z", 3)
        self.assertEqual(self.sent(datum), {**EARLIER, "at/z": 3})

        self.become()
        self.assertEqual(self.sent(datum), {**PRESENT, "at/z": 3})

    def test_edited_datum_is_sent_as_it_is(self):
        datum = Datum.of(ROW)
        datum.num_values.pop()
        self.assertEqual(self.sent(datum), {"at/x": 1})
