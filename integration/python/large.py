"""Sends tables that need several calls. The arguments are a proxy and the name of an empty classifier of edition 1."""

import random
import sys
import unittest

import jubatus

PROXY, NAME = sys.argv[1:]


class Large(unittest.TestCase):
    def test_sorted_by_label(self):
        rand = random.Random(1)
        values = (rand.gauss(0, 1) for _ in range(72000))
        rows = [("yes" if x + rand.gauss(0, 0.3) > 0 else "no", {"x": x}) for x in values]
        learned, tests = sorted(rows[2000:], key=lambda row: row[0]), rows[:2000]
        with jubatus.local({"edition": 3, "method": "adaptive", "parameter": {"linear": True}}) as services:
            self.assertEqual(services.classifier.train(iter(learned)), len(learned))
            answers = services.classifier.classify(datum for _, datum in tests)
        best = [max(scores, key=lambda each: each.score).label for scores in answers]
        right = sum(answer == label for answer, (label, _) in zip(best, tests))
        self.assertGreater(right / len(tests), 0.88)

    def refuse(self, classifier, bad, learned):
        rows = [("a", {"text": "fine", "x": 1})] * 3000
        rows[2345] = "a", bad
        with self.assertRaisesRegex(jubatus.RPCError, r"[^]]; (the first )?%d rows were learned$" % learned) as caught:
            classifier.train(rows)
        self.assertEqual((caught.exception.learned, caught.exception.uncertain), (learned, 0))
        self.assertEqual(sum(classifier.get_labels().values()), learned)

    def test_refused_behind_a_proxy(self):
        with jubatus.connect(PROXY, NAME) as connection:
            self.refuse(connection.classifier, {"a$b": 1}, 2345)

    def test_refused_as_a_whole(self):
        with jubatus.local({"edition": 3, "method": "adaptive"}) as services:
            self.refuse(services.classifier, {"x": float("inf")}, 0)

    def test_other_methods(self):
        with jubatus.local({"edition": 3, "method": "adaptive"}) as services:
            self.assertEqual(services.regression.train((i, {"x": i}) for i in range(2500)), 2500)
            estimates = services.regression.estimate({"x": i} for i in range(2500))
            self.assertEqual(estimates[::100], services.regression.estimate({"x": i} for i in range(0, 2500, 100)))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
