"""Tests the client with pandas, numpy and scikit-learn."""

import datetime
import decimal
import pathlib
import pickle
import tempfile
import unittest

import numpy as np
import pandas as pd
from sklearn.exceptions import NotFittedError
from sklearn.feature_extraction.text import CountVectorizer
from sklearn.model_selection import cross_val_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

import jubatus
from jubatus.estimators import JubatusClassifier, JubatusRegressor

IRIS = pd.read_csv("../docs/iris.csv")
X, y = IRIS.drop(columns="species"), IRIS["species"]


class Values(unittest.TestCase):
    def test_values(self):
        datum = jubatus.Datum.of({
            "nan": float("nan"), "nan32": np.float32("nan"), "na": pd.NA, "nat": pd.NaT,
            "nat64": np.datetime64("NaT", "s"),
            np.str_("flag"): np.bool_(True), 7: np.int8(3), "price": decimal.Decimal("1.5"), "v": np.array([1, 2]),
            "at": pd.Timestamp("2024-05-01 10:30"), "day": datetime.date(2024, 5, 1), "t": np.datetime64("2024-05-01"),
            "wait": pd.Timedelta(minutes=1), "wait64": np.timedelta64(2, "m"), "tags": {"b", "a"}, "s": np.str_("x"),
        })
        self.assertEqual(dict(datum), {
            "flag": 1, "7": 3, "price": 1.5, "v[0]": 1, "v[1]": 2, "at": "2024-05-01T10:30:00", "day": "2024-05-01",
            "t": "2024-05-01", "wait": 60, "wait64": 120, "tags[0]": "a", "tags[1]": "b", "s": "x"})

    def test_rows_and_model_file(self):
        with tempfile.TemporaryDirectory() as folder:
            with jubatus.local({"edition": 2, "method": "adaptive"}, "--datadir", folder) as services:
                c = services.classifier
                c.train(zip(y.astype("category").cat.codes, X.itertuples()))
                c.train((np.bool_(True), X.iloc[0]))
                self.assertEqual(c.get_labels(), {"0": 50, "1": 50, "2": 50, "True": 1})
                self.assertEqual([column.key for column in c.get_columns()], sorted(X))
                want = [dict(scores) for scores in c.classify(X.to_dict("records"))]
                self.assertEqual([dict(scores) for scores in c.classify(X)], want)
                self.assertEqual([dict(scores) for scores in c.classify(X.iloc[3])], want[3:4])
                self.assertEqual(len(c.classify(X.to_numpy())), 150)
                path, = c.save("a").values()
            with jubatus.local(pathlib.Path(path)) as services:
                self.assertEqual([dict(scores) for scores in services.classifier.classify(X)], want)


class Estimators(unittest.TestCase):
    def test_cross_validation(self):
        self.assertGreater(cross_val_score(JubatusClassifier(), X, y, cv=3).mean(), 0.9)
        pipeline = make_pipeline(StandardScaler(), JubatusRegressor())
        shuffled = X.sample(frac=1, random_state=0).to_numpy()
        self.assertGreater(cross_val_score(pipeline, shuffled[:, :3], shuffled[:, 3], cv=3).mean(), 0.85)

    def test_probabilities_and_pickle(self):
        codes = y.map({"setosa": 10, "versicolor": 9, "virginica": -1})
        model = JubatusClassifier().fit(X, codes)
        p = model.predict_proba(X)
        self.assertEqual(list(model.classes_), [-1, 9, 10])
        np.testing.assert_allclose(p.sum(axis=1), 1)
        self.assertGreater(p[0, 2], 0.9)
        np.testing.assert_array_equal(model.predict_proba(X.to_numpy()), p)
        np.testing.assert_array_equal(model.predict_proba(X[X.columns[::-1]]), p)
        np.testing.assert_allclose(pickle.loads(pickle.dumps(model)).predict_proba(X), p)
        self.assertRaisesRegex(ValueError, "3 features, but 4", model.predict, X.to_numpy()[:, :3])
        self.assertEqual(list(model.fit(X[:100], y[:100]).classes_), ["setosa", "versicolor"])

    def test_texts_and_partial_fit(self):
        texts, labels = ["cheap pills", "see you at lunch"], ["spam", "ham"]
        for model in JubatusClassifier(), make_pipeline(CountVectorizer(), JubatusClassifier()):
            self.assertEqual(list(model.fit(texts * 5, labels * 5).predict(["lunch", "pills"])), ["ham", "spam"])
        model = JubatusClassifier()
        self.assertRaises(NotFittedError, model.predict, texts)
        model.partial_fit(texts[:1], labels[:1], classes=["other", "spam"]).partial_fit(texts[1:], labels[1:])
        self.assertEqual(list(model.classes_), ["ham", "other", "spam"])
        self.assertEqual(model.predict_proba(["lunch"])[0, 1], 0)
        self.assertRaisesRegex(ValueError, "label type", model.fit, texts, [0.5, np.nan])


if __name__ == "__main__":
    unittest.main()
