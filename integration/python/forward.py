"""Tests that estimators learn a table with times of events as jubatus learn does."""

import os
import subprocess
import tempfile
import unittest

import numpy as np
import pandas as pd

from jubatus.errors import Error
from jubatus.estimators import JubatusClassifier, JubatusRegressor

RANDOM = np.random.default_rng(1)
DAYS = np.repeat(np.arange(151), 3)
TABLE = pd.DataFrame({"day": pd.Timestamp("2024-01-01") + pd.to_timedelta(DAYS, "D"), "shop": ["a", "b", "c"] * 151,
                      "sold": (100 + 2 * np.maximum(DAYS - 120, 0) + RANDOM.normal(size=len(DAYS))).round(1)})
PAST, NEXT = TABLE[:-3], TABLE[-3:].drop(columns="sold")


def ranges(table, **parameters):
    return JubatusRegressor(**parameters).fit(table.drop(columns="sold"), table["sold"]).predict_quantiles(NEXT)


class Forward(unittest.TestCase):
    def test_the_ranges_of_learn(self):
        with tempfile.TemporaryDirectory() as folder:
            PAST.to_csv(folder + "/t.csv", index=False)
            subprocess.run([os.environ["JUBATUS_PROGRAM"], "learn", "t.csv", "--label", "sold"], cwd=folder, check=True,
                           capture_output=True)
            want = JubatusRegressor.load(folder + "/t.jubatus").predict_quantiles(NEXT)

        self.assertGreater(want[0, 1] - want[0, 0], 80)
        for table in PAST, PAST[::-1], PAST.sort_values("shop"):
            np.testing.assert_allclose(ranges(table), want)
        self.assertGreater(np.diff(ranges(PAST, shuffle=False)).min(), 50)

    def test_thresholds_and_further_rows(self):
        X, y = PAST.drop(columns="sold"), PAST["shop"] == "a"
        model = JubatusClassifier().fit(X, y)
        self.assertEqual(model._client().get_thresholds("True")[0].examples, 90)
        self.assertEqual(list(model.partial_fit(X[:3], y[:3]).predict(NEXT)), [True, False, False])

    def test_a_refused_row_raises_the_error_of_a_server(self):
        config = {"edition": 3, "method": "adaptive", "parameter": {"max_labels": 2}}
        with self.assertRaisesRegex(Error, "labels") as raised:
            JubatusClassifier(config).fit(PAST[["day"]], PAST["shop"])
        self.assertNotIn("cannot run", str(raised.exception))
