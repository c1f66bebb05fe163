"""Tests that estimators exchange model files with servers and with jubatus learn."""

import os
import pathlib
import pickle
import subprocess
import tempfile
import unittest
from unittest import mock

import numpy as np
import pandas as pd
from sklearn.base import clone
from sklearn.exceptions import NotFittedError

import jubatus
from jubatus.estimators import JubatusClassifier, JubatusRegressor

IRIS = pd.read_csv("../docs/iris.csv")
X, y = IRIS.drop(columns="species"), IRIS["species"]
CODES = y.map({"setosa": 10, "versicolor": 9, "virginica": -1})


class Files(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.path = self.folder / "model.jubatus"

    def serve(self):
        services = jubatus.local(self.path, "--datadir", str(self.folder), timeout=0)
        self.addCleanup(services.close)
        return services

    def export(self, client):
        path, = client.save("export").values()
        return path

    def learn(self, table, *options):
        table.to_json(self.folder / "table.jsonl", orient="records", lines=True)
        subprocess.run([os.environ["JUBATUS_PROGRAM"], "learn", "table.jsonl", "--label", "y", "--out", "model",
                        *options], cwd=self.folder, check=True, stdout=subprocess.DEVNULL)
        return self.path

    def test_labels_and_columns_return_from_a_server(self):
        for labels in y, CODES, CODES.astype(str), CODES * 1.0, CODES > 9:
            with self.subTest(labels.dtype):
                model = JubatusClassifier().fit(X, labels)
                model.save(self.path)
                loaded = JubatusClassifier.load(self.export(self.serve().classifier))
                self.assertEqual(repr(loaded.classes_.tolist()), repr(model.classes_.tolist()))
                self.assertEqual(list(loaded.feature_names_in_), list(X))
                np.testing.assert_allclose(loaded.predict_proba(X.to_numpy()), model.predict_proba(X))
                self.assertGreater(loaded.partial_fit(X, labels, sample_weight=2).score(X, labels), 0.9)
        self.assertEqual(self.serve().classifier.get_labels(), {"False": 100, "True": 50})
        self.assertGreater(clone(loaded).fit(X, y, sample_weight=2).score(X, y), 0.9)

    def test_edition_1(self):
        model = JubatusClassifier("../docs/examples/classifier/arow.json").fit(X, CODES.astype(str))
        model.save(self.path)
        self.assertEqual(list(JubatusClassifier.load(self.path).predict(X.to_numpy())), list(model.predict(X)))

    def test_any_first_table(self):
        for table in X.to_numpy(), X.to_dict("records"), list(y), X.add_suffix(" (µm/😀)"):
            model = JubatusRegressor().fit(table, CODES)
            model.save(self.path)
            np.testing.assert_allclose(JubatusRegressor.load(self.path).predict(table), model.predict(table))

    def test_quantiles(self):
        random = np.random.default_rng(0)
        inputs = random.random((2000, 2))
        targets = 10 * inputs[:, 0] + random.normal(size=2000)
        model = JubatusRegressor().fit(inputs[:1000], targets[:1000])
        ranges = model.predict_quantiles(inputs[1000:], [0.05, 0.95])
        inside = (ranges[:, 0] <= targets[1000:]) & (targets[1000:] <= ranges[:, 1])
        self.assertAlmostEqual(inside.mean(), 0.9, delta=0.04)
        self.assertRaisesRegex(ValueError, "above 0 and below 1", model.predict_quantiles, inputs, [5, 95])

        model.save(self.path)
        served = self.serve().regression.estimate_quantiles(inputs[1000:], [0.05, 0.95])
        np.testing.assert_allclose(served, ranges, rtol=1e-6)

    def test_a_server_omits_the_zeros_of_a_wide_matrix(self):
        wide = (np.random.default_rng(0).random((300, 150)) < np.linspace(0.01, 0.4, 150)) * 1.0
        model = JubatusRegressor().fit(wide, wide.sum(axis=1))
        model.save(self.path)
        np.testing.assert_allclose(self.serve().regression.estimate(wide), model.predict(wide), rtol=1e-6)
        np.testing.assert_allclose(JubatusRegressor.load(self.path).predict(wide), model.predict(wide), rtol=1e-6)

    def test_what_a_server_adds(self):
        JubatusClassifier().partial_fit(X, CODES, classes=[7]).save(self.path)
        served = self.serve().classifier
        served.train([(3, {"color": "red"})])
        loaded = JubatusClassifier.load(self.export(served))
        self.assertEqual(list(loaded.classes_), [-1, 3, 7, 9, 10])
        self.assertGreater(loaded.score(X.assign(color=None), CODES), 0.9)

        served.train([("other", {"color": "blue"})])
        with self.assertWarnsRegex(UserWarning, "classes are texts"):
            loaded = JubatusClassifier.load(self.export(served))
        self.assertEqual(list(loaded.partial_fit(X, CODES * 1.0).classes_), ["-1", "10", "3", "7", "9", "other"])

    def test_file_of_learn(self):
        for labels in CODES > 9, y, CODES:
            with self.subTest(labels.dtype):
                table = X.assign(y=labels)
                model = pickle.loads(pickle.dumps(JubatusClassifier.load(self.learn(table, "--type", "classifier"))))
                self.assertEqual(list(model.feature_names_in_), list(X))
                for each in table, X.to_numpy(), X.to_dict("records"):
                    self.assertGreater(model.score(each, labels), 0.9)
                model.partial_fit(X, labels)
                self.assertEqual(len(model._client().get_labels()), labels.nunique())

        self.assertRaisesRegex(ValueError, "lacks .*sepal_length", model.predict, X.iloc[:, 1:])
        self.assertEqual(list(JubatusClassifier.load(self.path, label_type=str).classes_), ["-1", "10", "9"])
        self.assertRaisesRegex(ValueError, "as bool", JubatusClassifier.load, self.path, label_type=bool)
        continued = JubatusClassifier(self.path).partial_fit(X.to_numpy()[:1], CODES[:1])
        self.assertGreater(continued.score(X, CODES), 0.9)

    def test_bools_continue_a_file_with_0_and_1(self):
        JubatusClassifier().fit(X, (CODES > 9).astype(int)).save(self.path)
        model = JubatusClassifier(self.path).partial_fit(X, CODES > 9)
        self.assertEqual(model.predict(X).dtype, bool)
        self.assertEqual(model._client().get_labels(), {"0": 200, "1": 100})

    def test_nested_and_unused_columns_of_learn(self):
        nested = pd.DataFrame({"flower": X.iloc[:, :3].to_dict("records")})
        model = JubatusRegressor.load(self.learn(nested.assign(id=range(150), y=X["petal_width"])))
        self.assertGreater(model.score(nested, X["petal_width"]), 0.85)

    def test_numbered_columns_of_learn(self):
        matrix = np.column_stack([np.zeros(150), X])  # learn leaves out the constant column
        model = JubatusClassifier.load(self.learn(pd.DataFrame(matrix).assign(y=y)))
        self.assertGreater(model.score(matrix, y), 0.9)

    def test_model_of_plain_calls(self):
        for config in {"edition": 3, "method": "adaptive"}, "../docs/examples/classifier/arow.json":
            with jubatus.local(config, "--datadir", str(self.folder), timeout=0) as services:
                services.classifier.train(zip(y, X.to_dict("records")))
                want = [max(scores, key=lambda each: each.score).label for scores in services.classifier.classify(X)]
                model = JubatusClassifier.load(self.export(services.classifier))
            self.assertEqual(list(model.predict(X)), want)
            self.assertRaisesRegex(ValueError, "order of its columns", model.predict, X.to_numpy())

    def test_interrupted_save(self):
        save = jubatus.common.client.ClientBase.save

        def interrupted(client, save_id):
            save(client, save_id)
            raise KeyboardInterrupt

        self.path.write_bytes(b"earlier")
        with mock.patch("tempfile.tempdir", str(self.folder)):
            model = JubatusRegressor().fit(X, CODES)
        with mock.patch.object(model._SERVICE, "save", interrupted):
            self.assertRaises(KeyboardInterrupt, model.save, self.path)
        model._model.close()

        self.assertEqual(list(self.folder.iterdir()), [self.path])
        self.assertEqual(self.path.read_bytes(), b"earlier")

    def test_errors(self):
        self.assertRaises(NotFittedError, JubatusRegressor().save, self.path)
        self.assertRaisesRegex(ValueError, "iris.csv: it is not a model", JubatusRegressor.load, "../docs/iris.csv")
        JubatusRegressor().fit(X, CODES).save(self.path)
        self.assertRaisesRegex(ValueError, "has the type regression", JubatusClassifier.load, self.path)
        self.path.write_bytes(self.path.read_bytes()[:-1])
        self.assertRaisesRegex(ValueError, "truncated", JubatusRegressor.load, self.path)


if __name__ == "__main__":
    unittest.main()
