"""Tests how tables are encoded and sent in chunks."""

import collections
import datetime
import decimal
import random
import threading
import unittest
from unittest import mock

from test_rpc import Server, echo

import jubatus
from jubatus import rpc
from jubatus.classifier.types import EstimateResult, LabeledDatum
from jubatus.common import _chunks, _encoding, _results
from jubatus.common.types import TDatum, TList, TUserDef
from jubatus.msgpack import packb, unpackb
from jubatus.regression.types import ScoredDatum

NAN = float("nan")
KINDS = [
    ["", "a", "é\0", "x" * 31, "x" * 32, "x" * 300, "\udc80"],
    ["a", None, NAN],
    [0.5, -0.0, 1e300, float("inf")],
    [0.5, 7, True],
    [0.5, NAN, None, -float("inf"), float("inf")],
    [1, 10 ** 15 - 1, 10 ** 15, -2 ** 63, 2 ** 64],
    [None],
    [datetime.date(2024, 5, 1), None],
    [datetime.timedelta(1), decimal.Decimal("1.5"), decimal.Decimal(10 ** 17)],
    ["a", 1, 1.0, True],
    [b"raw", [1, "a"], {"b": {"c": 2}}, {"x", "y"}],
]


class EncodingTest(unittest.TestCase):
    """The shortcuts give the bytes of the plain conversion."""

    def tables(self):
        rand = random.Random(1)
        for _ in range(300):
            kinds = rand.choices(KINDS[:rand.choice([4, 9, 11])], k=rand.choice([1, 2, 5, 40]))
            names = [rand.choice([i, "k%d" % i, "é%d" % i * 200]) for i in range(len(kinds))]
            yield names, [rand.choices(kind, k=5) for kind in kinds]

    def test_data(self):
        for names, columns in self.tables():
            rows = [dict(zip(names, row)) for row in zip(*columns)]
            want = [packb(TDatum().convert(row)) for row in rows]
            self.assertEqual(list(_encoding.columns(names, columns)), want)
            for form in dict, collections.OrderedDict, jubatus.Datum.of:
                self.assertEqual([_encoding.datum(form(row)) for row in rows], want)

    def test_examples(self):
        row = {"x": 1}
        for struct, heads in (LabeledDatum, ["a", 1, 2.0, True]), (ScoredDatum, [0.5, 1, True]):
            kind = TList(TUserDef(struct))
            for head in heads:
                for table in (head, row), [(head, row), [head, row], struct(head, row)], []:
                    encoded = _chunks.packed(list(_encoding.rows(kind, table)))
                    self.assertEqual(packb(encoded), packb(kind.convert(table)))

    def test_results(self):
        kind = TList(TList(TUserDef(EstimateResult)))
        result = unpackb(packb([[["label %d" % i, i / 3] for i in range(n % 4)] for n in range(30)]))
        self.assertEqual(repr(_results.convert(kind, result)), repr(kind.from_msgpack(result)))
        result[-1][0][1] = "no score"
        self.assertRaises(TypeError, _results.convert, kind, result)


def examples(count):
    return (("a", {"i": i}) for i in range(count))


def numbers(data):
    return [int(datum[1][0][1]) for datum in data]


class Model:
    """Answers train and get_config. fail says what happens instead of the third train."""

    def __init__(self, config='{"method": "AROW"}', fail=None):
        self.config = config
        self.fail = fail
        self.calls = []

    def __call__(self, peer):
        while True:
            request = peer.request()
            if request[2] == "get_config":
                peer.answer(request, self.config)
                continue
            self.calls.append(numbers(datum for _, datum in request[3][1]))
            if len(self.calls) < 3 or self.fail is None:
                peer.answer(request, len(self.calls[-1]))
            elif self.fail == "close":
                return
            else:
                peer.answer(request, error=self.fail)


@mock.patch.multiple(_chunks, CHUNK=(10, 1000), _CHECKED=(50, 10000), _SHUFFLED=200, _IN_MEMORY=1000)
class ChunksTest(unittest.TestCase):
    adaptive = '{"edition": 3, "method": "adaptive"}'

    def train(self, model, table):
        with Server(model) as server, jubatus.connect("127.0.0.1:%d" % server.port) as connection:
            return connection.classifier.train(table)

    def test_rows_keep_their_order(self):
        for count in 0, 10, 11, 50, 125:
            model = Model()
            self.assertEqual(self.train(model, examples(count)), count)
            self.assertEqual(model.calls, [list(range(count))[i:i + 10] for i in range(0, max(count, 1), 10)])

    def test_large_rows(self):
        model = Model()
        self.train(model, [("a", {"i": i, "text": "x" * 600}) for i in range(5)])
        self.assertEqual(model.calls, [[0, 1], [2, 3], [4]])

    def test_a_model_that_shuffles(self):
        model = Model(self.adaptive)
        self.train(model, examples(49))
        self.assertEqual(model.calls, [list(range(49))])
        model = Model(self.adaptive)
        self.assertEqual(self.train(model, examples(400)), 400)
        for block in 0, 1:
            calls = model.calls[20 * block:20 * block + 20]
            self.assertEqual(sorted(sum(calls, [])), list(range(200 * block, 200 * block + 200)))
            self.assertGreater(min(max(call) - min(call) for call in calls), 50)

    def test_failures(self):
        for fail, kind, learned, uncertain, text in (
                ("bad [learned 4]", jubatus.RPCError, 24, 0, "bad; the first 24 rows were learned"),
                ('rpc_server error: "bad [learned 0]"', jubatus.RPCError, 20, 0,
                 'bad"; the first 20 rows were learned'),
                ("bad", jubatus.RPCError, 20, 10, "bad; the first 20 rows were learned, and perhaps some of 10 more"),
                ("close", jubatus.TransportError, 20, 10,
                 "it; the first 20 rows were learned, and perhaps some of 10 more")):
            model = Model(fail=fail)
            with self.subTest(fail), self.assertRaisesRegex(kind, text + "$") as caught:
                self.train(model, examples(100))
            self.assertEqual((caught.exception.learned, caught.exception.uncertain), (learned, uncertain))
            self.assertEqual(len(model.calls), 3)

    def test_failure_of_a_single_call(self):
        for table, learned in (examples(8), 4), ([("a", {"i": object()})], 0):
            model = Model(fail="bad [learned 4]")
            model.calls = [[], []]
            with self.assertRaises((jubatus.RPCError, TypeError)) as caught:
                self.train(model, table)
            self.assertEqual((caught.exception.learned, caught.exception.uncertain), (learned, 0))
            self.assertNotIn("learned", str(caught.exception))

    def test_wrong_types(self):
        for row, learned in (49, 0), (75, 70):
            model = Model()
            with self.assertRaisesRegex(TypeError, "row %d: .* %d rows were learned$" % (row, learned)):
                self.train(model, [*examples(row), ("a", {"i": object()})])
            self.assertEqual(sum(model.calls, []), list(range(learned)))

    def test_interrupted(self):
        def table():
            yield from examples(75)
            raise KeyboardInterrupt

        with self.assertRaises(KeyboardInterrupt) as caught:
            self.train(Model(), table())
        self.assertEqual((caught.exception.learned, caught.exception.uncertain), (70, 0))

    def test_queries_are_pipelined(self):
        def handle(peer):
            while True:
                requests = [peer.request(), peer.request()]
                for request in reversed(requests):
                    peer.answer(request, [float(i) for i in numbers(request[3][1])])

        with Server(handle) as server, jubatus.connect("127.0.0.1:%d" % server.port) as connection:
            self.assertEqual(connection.regression.estimate({"i": i} for i in range(95)), list(range(95)))


class IdleTest(unittest.TestCase):
    @mock.patch.object(rpc, "_FRESH", 0)
    def test_timeout_passes_while_packing(self):
        accepted, packing = threading.Event(), threading.Event()

        def handle(peer):
            if accepted.is_set():
                return echo(peer)
            accepted.set()
            packing.wait()

        class Slow:
            def to_msgpack(self):
                accepted.wait()
                packing.set()
                client._socket.recv(1)  # the end of the connection
                return 7

        with Server(handle) as server, rpc.Client(rpc.Address("127.0.0.1", server.port)) as client:
            self.assertEqual(client.call("echo", Slow()), 7)
            self.assertEqual(server.connections, 2)


if __name__ == "__main__":
    unittest.main()
