"""Calls every service with the interface of the old client and with the new one."""

import json
import os
import subprocess
import sys
import time
import unittest

import msgpackrpc

import jubatus
from jubatus.anomaly.client import Anomaly
from jubatus.bandit.client import Bandit
from jubatus.burst.client import Burst
from jubatus.burst.types import Document, KeywordWithParams
from jubatus.classifier.client import Classifier
from jubatus.classifier.types import LabeledDatum
from jubatus.clustering.client import Clustering
from jubatus.clustering.types import IndexedPoint
from jubatus.common import Datum
from jubatus.common import connect as old_connect
from jubatus.graph.client import Graph
from jubatus.graph.types import Edge, PresetQuery, ShortestPathQuery
from jubatus.nearest_neighbor.client import NearestNeighbor
from jubatus.recommender.client import Recommender
from jubatus.regression.client import Regression
from jubatus.regression.types import ScoredDatum
from jubatus.stat.client import Stat
from jubatus.weight.client import Weight

EXAMPLES = os.path.join(os.path.dirname(__file__), "..", "..", "docs", "examples")


def example(service, name):
    return os.path.join(EXAMPLES, service, name + ".json")


class ServicesTest(unittest.TestCase):
    def serve(self, config, service):
        """Returns the new interface of a server, and the arguments for the old one."""
        local = jubatus.local(config)
        self.addCleanup(local.close)
        new = getattr(local, service)
        return new, new.get_client().address.unpack() + ("",)

    def test_anomaly(self):
        new, server = self.serve(example("anomaly", "lof"), "anomaly")
        with old_connect(Anomaly, *server) as old:
            for i in range(20):
                self.assertEqual(old.add(Datum({"x": 1 + i / 100.0})).id, str(i))
            self.assertEqual(new.add_bulk([{"x": 1.2}, {"x": 1.3}]), ["20", "21"])
            self.assertGreater(new.calc_score({"x": 100}), 2)
            self.assertEqual(old.calc_score(Datum({"x": 100})), new.calc_score({"x": 100}))
            self.assertEqual(len(old.get_all_rows()), 22)

    def test_anomaly_reasons(self):
        new, _ = self.serve(example("anomaly", "tails"), "anomaly")
        new.add_bulk([{"x": i % 7, "y": i % 5} for i in range(300)])
        score, reasons = new.explain({"x": 3, "y": 900})
        added = new.add({"x": 3, "y": 900})
        self.assertEqual((score, reasons[0].key, reasons[0].kind), (added.score, "y", "outlier"))
        self.assertEqual([r.text for r in new.get_anomalies()[added.id].reasons], ["y is 900, far from its mean of 2"])

    def test_bandit(self):
        new, server = self.serve(example("bandit", "ucb1"), "bandit")
        with old_connect(Bandit, *server) as old:
            self.assertTrue(old.register_arm("a"))
            self.assertFalse(new.register_arm("a"))
            self.assertEqual(new.select_arm("player"), "a")
            self.assertTrue(old.register_reward("player", "a", 1.0))
            self.assertTrue(new.register_reward("player", "a", 1))
            self.assertEqual(old.get_arm_info("player")["a"].trial_count, new.get_arm_info("player")["a"].trial_count)

    def test_burst(self):
        new, server = self.serve(example("burst", "burst"), "burst")
        with old_connect(Burst, *server) as old:
            self.assertTrue(old.add_keyword(KeywordWithParams("snow", 2.0, 1.0)))
            self.assertTrue(new.add_keyword(("rain", 2, 1)))
            self.assertEqual(old.add_documents([Document(1.0, "snow and ice")]), 1)
            self.assertEqual(new.add_documents([(2, "snow"), {"pos": 3, "text": "rain"}]), 2)
            self.assertEqual(sorted(k.keyword for k in new.get_all_keywords()), ["rain", "snow"])
            self.assertEqual(str(old.get_result("snow")), str(new.get_result("snow")))

    def test_classifier(self):
        new, server = self.serve(example("classifier", "pa"), "classifier")
        with old_connect(Classifier, *server) as old:
            self.assertEqual(old.train([LabeledDatum("tall", Datum({"size": 2})), ["small", Datum({"size": -1})]]), 2)
            self.assertEqual(new.train([("tall", {"size": 2}), ("small", {"size": -1})]), 2)
            scores = dict(new.classify({"size": 1.9})[0])
            self.assertGreater(scores["tall"], scores["small"])
            self.assertEqual(str(old.classify([Datum({"size": 1.9})])), str(new.classify({"size": 1.9})))
            self.assertEqual(old.get_labels(), {"tall": 2, "small": 2})
            with self.assertRaises(TypeError):
                old.classify({"size": 1.9})

    def test_clustering(self):
        new, server = self.serve(example("clustering", "kmeans_small"), "clustering")
        with old_connect(Clustering, *server) as old:
            self.assertTrue(old.push([IndexedPoint("p%d" % i, Datum({"x": i % 2 * 100 + i})) for i in range(50)]))
            self.assertTrue(new.push([("q%d" % i, {"x": i % 2 * 100 + i}) for i in range(50)]))
            self.assertEqual(new.get_revision(), old.get_revision())
            self.assertAlmostEqual(dict(new.get_nearest_center({"x": 100}))["x"],
                                   old.get_nearest_center(Datum({"x": 100})).num_values[0][1])

    def test_graph(self):
        new, server = self.serve(example("graph", "graph_wo_index"), "graph")
        with old_connect(Graph, *server) as old:
            everything = PresetQuery([], [])
            self.assertTrue(old.add_shortest_path_query(everything))
            a, b = old.create_node(), new.create_node()
            self.assertTrue(old.update_node(a, {"name": "a"}))
            edge = old.create_edge(a, Edge({}, a, b))
            self.assertNotEqual(new.create_edge(a, ({"kind": "second"}, a, b)), edge)
            self.assertEqual(new.get_node(a).property, {"name": "a"})
            self.assertEqual(len(new.get_node(a).out_edges), 2)
            self.assertTrue(old.update_index())
            self.assertEqual(old.get_shortest_path(ShortestPathQuery(a, b, 5, everything)), [a, b])
            self.assertEqual(new.get_shortest_path((a, b, 5, ([], []))), [a, b])

    def test_nearest_neighbor(self):
        new, server = self.serve(example("nearest_neighbor", "euclid_lsh"), "nearest_neighbor")
        with old_connect(NearestNeighbor, *server) as old:
            self.assertTrue(old.set_row("a", Datum({"x": 1})))
            self.assertEqual(jubatus.call_each(new.set_row, ["b", "c"], [{"x": 2}, {"x": 50}]), [True, True])
            self.assertEqual(new.neighbor_row_from_id("a", 1)[0].id, "a")
            self.assertEqual(str(old.similar_row_from_datum(Datum({"x": 1}), 3)),
                             str(new.similar_row_from_datum({"x": 1}, 3)))

    def test_recommender(self):
        new, server = self.serve(example("recommender", "inverted_index"), "recommender")
        with old_connect(Recommender, *server) as old:
            self.assertTrue(old.update_row("a", Datum({"film": 5, "book": 1})))
            self.assertTrue(new.update_row("b", {"film": 4, "song": 2}))
            self.assertEqual(dict(new.decode_row("a")), {"film": 5, "book": 1})
            self.assertEqual(old.decode_row("b").num_values, [("film", 4.0), ("song", 2.0)])
            self.assertEqual(new.similar_row_from_datum_and_rate({"film": 5, "book": 1}, 1)[0].id, "a")

    def test_regression(self):
        new, server = self.serve(example("regression", "pa"), "regression")
        with old_connect(Regression, *server) as old:
            for x in range(20):
                old.train([ScoredDatum(2.0 * x, Datum({"x": x}))])
                new.train((2 * x, {"x": x}))
            self.assertAlmostEqual(new.estimate({"x": 5})[0], 10, delta=1)
            self.assertEqual(old.estimate([Datum({"x": 5})]), new.estimate([{"x": 5}]))

    def test_stat(self):
        new, server = self.serve(example("stat", "stat"), "stat")
        with old_connect(Stat, *server) as old:
            self.assertTrue(old.push("key", 1.0))
            self.assertTrue(new.push("key", 2))
            self.assertEqual((old.sum("key"), new.max("key"), new.moment("key", 1, 0)), (3, 2, 1.5))
            with self.assertRaises(TypeError):
                old.push("key", 1)

    def test_weight(self):
        new, server = self.serve(example("weight", "tfidf"), "weight")
        with old_connect(Weight, *server) as old:
            self.assertEqual(len(old.update(Datum({"text": "one two"}))), len(new.update({"text": "one two"})))
            self.assertEqual(str(old.calc_weight(Datum({"text": "two"}))), str(new.calc_weight({"text": "two"})))


class CommonTest(unittest.TestCase):
    def test_common_methods(self):
        with jubatus.local({"window_size": 5}) as server:
            stat = server.stat
            self.assertEqual(json.loads(stat.get_config()), {"window_size": 5})
            self.assertEqual([status["type"] for status in stat.get_status().values()], ["stat"])
            stat.push("key", 1)
            path, = stat.save("python").values()
            self.addCleanup(os.remove, path)
            self.assertTrue(stat.clear())
            self.assertTrue(stat.load("python"))
            self.assertEqual(stat.sum("key"), 1)
            with self.assertRaisesRegex(jubatus.RPCError, "invalid character"):
                stat.save("a/b")
            with self.assertRaisesRegex(jubatus.UnknownMethod, "do_mix"):
                stat.do_mix()

    def test_ends(self):
        """The program ends with the object, and a bad configuration says what is wrong."""
        with jubatus.local({"window_size": 5}) as server:
            client = server.stat.get_client()
            client.call("get_config", "")
        with self.assertRaises(msgpackrpc.error.TransportError):
            client.call("get_config", "")
        with self.assertRaisesRegex(jubatus.StartError, "window_size"):
            jubatus.local({}).stat

    def test_killed(self):
        """The program also ends when the process that started it is killed."""
        code = """
import jubatus, time
services = jubatus.local({"window_size": 5})
print(services.stat.get_client().address.port, flush=True)
time.sleep(60)
"""
        with subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.PIPE) as process:
            client = msgpackrpc.Client(msgpackrpc.Address("127.0.0.1", int(process.stdout.readline())))
            client.call("get_config", "")
            process.kill()
        deadline = time.monotonic() + 20
        with self.assertRaises(jubatus.TransportError):
            while time.monotonic() < deadline:
                client.call("get_config", "")

    def test_fork(self):
        """Processes do not share a connection, which would mix up their answers."""
        with jubatus.local({"window_size": 1000}) as server:
            stat = server.stat
            stat.push("parent", 1)
            child = os.fork()
            key = "parent" if child else "child"
            right = all(stat.push(key, i) and stat.max(key) == i for i in range(1, 200))
            if child == 0:
                os._exit(0 if right else 1)
            self.assertEqual((right, os.waitpid(child, 0)[1]), (True, 0))

    def test_embedded(self):
        from jubatus.embedded import Stat as Embedded
        stat = Embedded({"window_size": 5})
        self.addCleanup(stat.program.stop)
        self.addCleanup(stat.get_client().close)
        self.assertTrue(stat.push("key", 1.0))
        self.assertEqual(stat.sum("key"), 1)


if __name__ == "__main__":
    unittest.main()
