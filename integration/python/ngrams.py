"""Tests the estimators' parameter ngrams."""

import json
import os
import pickle
import tempfile
import unittest

import pandas as pd
from sklearn.base import clone

from jubatus.estimators import JubatusClassifier, JubatusRegressor

ROUTES = [("savings", "checking"), ("checking", "savings")] * 40
TEXTS = ["move %d from %s to %s" % (i // 2, *route) for i, route in enumerate(ROUTES)]
LABELS = [source for source, _ in ROUTES]


def columns_with_ngrams(model):
    columns = json.loads(model._client().get_config())["columns"]
    return sorted(key for key, each in columns.items() if "ngrams" in each)


class NGrams(unittest.TestCase):
    def test_they_stay_with_the_model(self):
        model = JubatusClassifier(ngrams=True).fit(TEXTS, LABELS)
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "m.jubatus")
            model.save(path)
            loaded = JubatusClassifier.load(path)
            continued = JubatusClassifier(path, ngrams=True).partial_fit(TEXTS, LABELS)
        for each in model, loaded, continued, pickle.loads(pickle.dumps(model)), clone(loaded).fit(TEXTS, LABELS):
            self.assertEqual(each.score(TEXTS, LABELS), 1)

    def test_columns(self):
        days = ["%d March 2024" % (1 + i % 28) for i in range(80)]
        table = pd.DataFrame({"note": TEXTS, "name": LABELS, "day": days, "n": range(80)})
        own = {"edition": 3, "method": "adaptive", "columns": {"name": "text"}}
        for X, config, want in [
            (table, None, ["note"]),
            (table.to_dict("records"), own, ["name", "note"]),
            (table.drop(columns="note"), None, ["name"]),
        ]:
            self.assertEqual(columns_with_ngrams(JubatusRegressor(config, ngrams=True).fit(X, range(80))), want)
        self.assertEqual(own["columns"], {"name": "text"})

    def test_misuse(self):
        with self.assertRaisesRegex(ValueError, "needs a column of texts"):
            JubatusClassifier(ngrams=True).fit([[1], [2]], ["a", "b"])
        with self.assertRaisesRegex(ValueError, '"edition": 3'):
            JubatusClassifier({"edition": 2, "method": "adaptive"}, ngrams=True).fit(TEXTS, LABELS)
        with tempfile.TemporaryDirectory() as folder, self.assertRaisesRegex(ValueError, "without n-grams"):
            path = os.path.join(folder, "m.jubatus")
            JubatusClassifier().fit(TEXTS, LABELS).save(path)
            JubatusClassifier(path, ngrams=True).fit(TEXTS, LABELS)

    def test_pickle_of_an_earlier_client(self):
        earlier = JubatusClassifier()
        del earlier.__dict__["ngrams"]
        self.assertIs(pickle.loads(pickle.dumps(earlier)).get_params()["ngrams"], False)
