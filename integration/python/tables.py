"""Tests the client with pandas, numpy and scikit-learn."""

import collections
import copy
import datetime
import decimal
import importlib
import importlib.util
import inspect
import json
import pathlib
import pickle
import tempfile
import unittest
import warnings

import numpy as np
import pandas as pd
from scipy import sparse
from sklearn.exceptions import NotFittedError
from sklearn.feature_extraction.text import CountVectorizer
from sklearn.model_selection import cross_val_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from sklearn.utils.estimator_checks import check_estimator

import jubatus
from jubatus.common import _encoding
from jubatus.common.types import TDatum, TList
from jubatus.estimators import JubatusClassifier, JubatusRegressor
from jubatus.msgpack import packb

IRIS = pd.read_csv("../docs/iris.csv")
X, y = IRIS.drop(columns="species"), IRIS["species"]


def need(package):
    try:
        return importlib.import_module(package)
    except ImportError:
        raise unittest.SkipTest("needs %s (pip install %s)" % (package, package))


class Values(unittest.TestCase):
    def test_long_integers(self):
        long = 921282716561251189
        for value in long, np.int64(long), decimal.Decimal(long):
            datum = jubatus.Datum.from_msgpack(jubatus.Datum.of({"id": value}).to_msgpack())
            self.assertEqual(dict(datum), {"id": long})
        for value in 10 ** 15 - 1, 2 ** 64, float(long):
            self.assertIs(type(dict(jubatus.Datum({"id": value}))["id"]), float)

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
            with jubatus.local({"edition": 3, "method": "adaptive"}, "--datadir", folder) as services:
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

    def test_ranges(self):
        for values in [1, 2], [1, 2, np.nan]:
            table = pd.DataFrame({"bin": pd.cut(values, [0, 1, 2]), "month": pd.Period("2024-05")})
            self.assertEqual(dict(jubatus.Datum.of(table.iloc[0])), {"bin": "(0, 1]", "month": "2024-05"})
            model = JubatusClassifier().fit(table[:2], ["low", "high"])
            self.assertEqual(list(model.predict(table)[:2]), ["low", "high"])

    def test_renamed_columns(self):
        for table in X.add_suffix(" (cm)"), pd.DataFrame(X.to_numpy()):
            for index in True, False:
                row = next(table.itertuples(index=index))
                self.assertRaisesRegex(ValueError, "pass the DataFrame itself", jubatus.Datum.of, row)

    def test_named_tuple_of_data(self):
        pair = collections.namedtuple("Pair", "first second")({"x": 1}, jubatus.Datum({"x": 2}))
        with jubatus.local({"edition": 3, "method": "adaptive"}) as services:
            self.assertEqual(len(services.regression.estimate(pair)), 2)


class Frames(unittest.TestCase):
    """Other tables with names give the answers of a DataFrame."""

    def check(self, convert):
        table = X.assign(**{"size (class)": np.where(X.iloc[:, 2] > 4, "large", "small")})
        table.iloc[::7, 0] = np.nan
        other, backwards = convert(table), convert(table[table.columns[::-1]])
        model = JubatusClassifier().fit(other, y)
        self.assertEqual(list(model.feature_names_in_), list(table))
        want = JubatusClassifier().fit(table, y).predict_proba(table)
        for each in table, other, backwards:
            np.testing.assert_array_equal(model.predict_proba(each), want)
        with jubatus.local({"edition": 3, "method": "adaptive"}) as services:
            services.regression.train(zip(range(150), table.to_dict("records")))
            self.assertEqual(services.regression.estimate(other), services.regression.estimate(table))

    def test_columns_give_the_bytes_of_rows(self):
        rows = 700  # several slices
        pick = np.random.default_rng(0).integers(3, size=rows)
        table = pd.DataFrame({
            "float": np.array([0.1, np.nan, 2], dtype=np.float32)[pick], "int": pick, "long": pick + 10 ** 17,
            "flag": pick > 0, "text": np.array(["a", None, "é\0b"])[pick], "category": pd.Categorical(pick),
            "nullable": pd.array([1, None, 3], dtype="Int64")[pick], "string": pd.array(["a", None, ""])[pick],
            "time": pd.to_datetime(["2024-05-01 10:30", None, "2025-01-01 00:00"])[pick],
            "wait": pd.to_timedelta(pick, unit="s")}, index=pick)
        forms = [table, table.assign(tags=[["x", "y"]] * rows), table[:0], table.to_numpy(), table[["int"]].to_numpy(),
                 table[["time"]].to_numpy(), table.drop(columns="text").to_records(index=False)]
        if importlib.util.find_spec("polars") and importlib.util.find_spec("pyarrow"):
            forms += [need("pyarrow").Table.from_pandas(table), need("polars").from_pandas(table),
                      table.convert_dtypes(dtype_backend="pyarrow")]
        kind = TList(TDatum())
        for i, form in enumerate(forms):
            with self.subTest(i):
                self.assertEqual(list(_encoding.rows(kind, form)), [packb(row) for row in kind.convert(form)])

    def test_polars(self):
        polars = need("polars")
        self.check(lambda table: polars.DataFrame(table.to_dict("list")))

    def test_arrow(self):
        self.check(need("pyarrow").Table.from_pandas)

    def test_structured_array(self):
        self.check(lambda table: table.to_records(index=False))


class Columns(unittest.TestCase):
    """The container does not change an answer, and columns that cannot be matched are reported."""

    matrix, records = X.to_numpy(), X.to_dict("records")
    numbered = pd.DataFrame(matrix)
    unnamed = [matrix, matrix.tolist(), list(matrix), matrix.astype(object), sparse.csr_matrix(matrix),
               sparse.csr_matrix(matrix).todense(), numbered, numbered[[3, 2, 1, 0]], numbered.to_dict("records")]
    named = [X, X[X.columns[::-1]], records, [row for _, row in X.iterrows()], list(X.itertuples())]

    def test_same_answers(self):
        for first, later in ((X, self.unnamed + self.named), (self.records, self.named), (self.matrix, self.unnamed),
                             (self.matrix.tolist(), self.unnamed), (self.numbered, self.unnamed)):
            model = JubatusClassifier(passes=1).fit(first, y)
            want = model.predict_proba(first)
            trained = copy.deepcopy(model).partial_fit(first, y).predict_proba(first)
            for i, each in enumerate(later):
                with self.subTest(first=type(first), later=i), warnings.catch_warnings():
                    warnings.simplefilter("error", UserWarning)
                    np.testing.assert_array_equal(model.predict_proba(each), want)
                    np.testing.assert_array_equal(copy.deepcopy(model).partial_fit(each, y).predict_proba(first),
                                                  trained)

    def test_errors(self):
        renamed = X.rename(columns={name: name.upper() for name in X.columns[1:]})
        for first, later, message in (
                (X, renamed, "unseen at fit time: 'PETAL"),
                (X, renamed.to_dict("records"), "unseen at fit time: 'PETAL"),
                (X, X.iloc[:, 1:], "now missing: '%s'" % X.columns[0]),
                (X, IRIS, "unseen at fit time: 'species'"),
                (X, self.matrix[:, :2].tolist(), "2 features, but JubatusClassifier is expecting 4"),
                (self.matrix.tolist(), sparse.csr_matrix(self.matrix[:, :2]), "2 features"),
                (X, self.matrix.tolist()[1:] + [[1]], "differ in length"),
                (X, list(y), "1 features"),
                (X, self.matrix[:, 0], "Reshape your data"),
                (X, X.to_dict("list"), "not dict"),
                (list(y), "good", "not str"),
                (self.matrix, self.records, "fitted without feature names"),
                (self.records, self.matrix, "fitted on dictionaries")):
            with self.subTest(message):
                model = JubatusClassifier(passes=1).fit(first, y)
                self.assertRaisesRegex(ValueError, message, model.predict, later)
                self.assertRaisesRegex(ValueError, message, model.partial_fit, later, y)

    def test_warnings(self):
        model = JubatusClassifier().fit(self.matrix, y)
        with self.assertWarnsRegex(UserWarning, "fitted without feature names"):
            np.testing.assert_array_equal(model.predict_proba(X), model.predict_proba(self.matrix))
        with self.assertWarnsRegex(UserWarning, "lacks '%s'" % X.columns[0]):
            model.fit(self.records, y).predict(X.rename(columns={X.columns[0]: "other"}))

    def test_texts_are_one_column(self):
        texts = ["good film", "bad film", None]
        model = JubatusClassifier().fit(pd.DataFrame({"review": texts[:2]}), [1, 0])
        want = model.predict_proba(pd.DataFrame({"review": texts}))
        for each in texts, pd.Series(texts):
            np.testing.assert_array_equal(model.predict_proba(each), want)

    def test_omitted_zeros(self):
        for width in 8, 300:
            shares = np.where(np.arange(width) < 8, 0.5, 0.02)
            dense = (np.random.default_rng(0).random((600, width)) < shares) * 1.0
            target = dense[:, :8] @ np.arange(1, 9)
            columns = np.tile(np.arange(width), 600)
            halves = sparse.csr_matrix((np.repeat(dense.ravel() / 2, 2), np.repeat(columns, 2),
                                        np.arange(601) * 2 * width))  # with duplicates and stored zeros
            forms = [dense, sparse.csr_matrix(dense), sparse.csc_matrix(dense > 0), halves, pd.DataFrame(dense)]
            model = JubatusRegressor().fit(dense, target)
            self.assertGreater(model.score(dense, target), 0.98)
            want = model.predict(dense)
            for each in forms + [pd.DataFrame(dense).to_dict("records")]:
                np.testing.assert_array_equal(model.predict(each), want)
                np.testing.assert_array_equal(JubatusRegressor().fit(each, target).predict(each), want)

    def test_wide_matrix_stays_sparse(self):
        wide = sparse.vstack([sparse.eye(20, 2 ** 30, format="csr")] * 10)
        self.assertEqual(JubatusClassifier().fit(wide, [0, 1] * 100).score(wide, [0, 1] * 100), 1)

    def test_zero_is_not_missing(self):
        for width in 1, 300:
            table = np.full((100, width), np.nan)
            table[:20, 0] = 0
            self.assertEqual(JubatusClassifier().fit(table, table[:, 0] == 0).score(table, table[:, 0] == 0), 1)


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
        self.assertRaisesRegex(ValueError, "3 features, but JubatusClassifier is expecting 4",
                               model.predict, X.to_numpy()[:, :3])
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

    def test_labels(self):
        flags = (y == "setosa").to_numpy()
        want = JubatusClassifier().partial_fit(X, flags).partial_fit(X, flags).predict_proba(X)
        for kind in np.float32, np.int8:
            model = JubatusClassifier().partial_fit(X, flags).partial_fit(X, flags.astype(kind))
            np.testing.assert_array_equal(model.predict_proba(X), want)

    def test_config(self):
        config = {"edition": 3, "method": "adaptive", "parameter": {"probabilities": True}}
        want = JubatusClassifier().fit(X, y).predict_proba(X)
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "config.json")
            path.write_text(json.dumps(config))
            for each in config, json.dumps(config), str(path), path:
                np.testing.assert_array_equal(JubatusClassifier(config=each).fit(X, y).predict_proba(X), want)

    def test_checks_of_scikit_learn(self):
        # One step with the weight 2 differs from two steps, and the order of the steps matters.
        equivalence = ("check_sample_weight_equivalence_on_dense_data",
                       "check_sample_weight_equivalence_on_sparse_data")
        options = {}
        if "expected_failed_checks" in inspect.signature(check_estimator).parameters:
            options["expected_failed_checks"] = dict.fromkeys(equivalence, "an online learner")
        for model in JubatusClassifier(), JubatusRegressor():
            check_estimator(model, **options)


class Weights(unittest.TestCase):
    same = pd.DataFrame({"shop": ["a"] * 2000})
    coin = np.arange(2000) % 2

    def test_weights_move_the_answer(self):
        weights = np.where(self.coin, 4, 1)
        for method in "fit", "partial_fit":
            classifier = getattr(JubatusClassifier(), method)(self.same, self.coin, sample_weight=weights)
            self.assertAlmostEqual(classifier.predict_proba(self.same[:1])[0, 1], 0.8, delta=0.1)
            regressor = getattr(JubatusRegressor(), method)(self.same, self.coin, sample_weight=weights)
            self.assertAlmostEqual(regressor.predict(self.same[:1])[0], 0.8, delta=0.1)

    def test_one_is_the_default_and_zero_leaves_out(self):
        weights = np.arange(150) % 3 > 0
        want = JubatusClassifier().fit(X[weights], y[weights])
        got = JubatusClassifier().fit(X, y, sample_weight=weights)
        np.testing.assert_array_equal(got.predict_proba(X), want.predict_proba(X))
        got = pickle.loads(pickle.dumps(got)).partial_fit(X, y[::-1], sample_weight=0)
        np.testing.assert_allclose(got.predict_proba(X), want.predict_proba(X))

    def test_any_name_is_a_feature(self):
        name = jubatus.estimators._WEIGHT
        table = pd.DataFrame({name: -self.coin, name + "_": np.arange(2000) // 2 % 2})
        target = table[name] + 2 * table[name + "_"]
        model = JubatusClassifier().fit(table, target, sample_weight=2)
        self.assertEqual(model.score(table, target), 1)
        self.assertEqual(model.score(table.to_numpy(), target), 1)

    def test_errors(self):
        for weights, message in (([1, 2], "shape"), (-1, "negative"), (np.nan, "finite"), ("x", "numbers"),
                                 (np.zeros(150), "not zero")):
            self.assertRaisesRegex(ValueError, message, JubatusClassifier().fit, X, y, sample_weight=weights)
        for config in ({"edition": 2, "method": "adaptive"}, "../docs/examples/classifier/arow.json",
                       {"edition": 3, "method": "adaptive", "columns": {"petal_width": "weight"}}):
            model = JubatusClassifier(config).fit(X, y)
            self.assertRaisesRegex(ValueError, "sample_weight needs", model.partial_fit, X, y, sample_weight=2)


class Codes(unittest.TestCase):
    """Codes that decide the label are learned as categories."""

    codes = np.random.default_rng(0).integers(200, size=4000)
    labels = np.random.default_rng(1).integers(2, size=200)[codes]

    def check(self, table):
        model = JubatusClassifier().fit(table[:3000], self.labels[:3000])
        self.assertGreater(model.score(table[3000:], self.labels[3000:]), 0.98)

    def test_pandas(self):
        stores = pd.DataFrame({"store": self.codes})
        for table in (stores.astype("category"), stores.astype("string"), (stores / 8).astype(str),
                      stores + 921282716561251189):
            with self.subTest(table.iloc[0, 0]):
                self.check(table)

    def test_polars(self):
        polars = need("polars")
        self.check(polars.DataFrame({"store": self.codes.astype(str)}).cast(polars.Categorical))

    def test_arrow(self):
        arrow = need("pyarrow")
        self.check(arrow.table({"store": arrow.array(self.codes).dictionary_encode()}))


if __name__ == "__main__":
    unittest.main()
