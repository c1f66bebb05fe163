"""Tests that one series gives the same answers in every notation and encoding, from predict, HTTP and Python."""

import io
import json
import os
import subprocess
import tempfile
import unittest
import urllib.request

import numpy as np
import pandas as pd

import jubatus
from jubatus.estimators import JubatusRegressor

TIMES = pd.date_range("2023-01-02", periods=150, freq="7h")
JAPAN, FRANCE = ("東京", "大阪"), ("Orléans", "Besançon")
ISO = "%Y-%m-%d %H:%M"

FILES = [
    (JAPAN, "%Y/%m/%d %H:%M", "cp932"),
    (JAPAN, "%Y年%m月%d日 %H時", "euc_jp"),
    (JAPAN, "%y/%m/%d %H:%M:%S", "utf-16"),
    (JAPAN, "%b %d, %Y %I %p", "utf-8-sig"),
    (FRANCE, "%d/%m/%Y %H:%M", "cp1252"),
    (FRANCE, "%d.%m.%y %H:%M", "utf-8"),
    (FRANCE, "%m-%d-%Y %I:%M %p", "utf-8"),
    (FRANCE, "%d-%b-%y %H:%M", "utf-8"),
]


def series(places, layout):
    place = np.arange(len(TIMES)) % 2
    load = TIMES.hour + 30 * (TIMES.day_of_week < 5) + 10 * place
    return pd.DataFrame({"at": TIMES.strftime(layout), "place": np.array(places)[place], "load": load})


def notations(table, config=None):
    model = JubatusRegressor(config).fit(table, range(len(table)))
    columns = json.loads(model._client().get_config())["columns"]
    return {key: each["notation"] for key, each in columns.items() if "notation" in each}


def answers(table, encoding):
    """Returns those of the model of learn, by the way of asking, and those of a fitted estimator."""
    X = table.drop(columns="load")
    with tempfile.TemporaryDirectory() as folder:
        def run(*args):
            return subprocess.run([os.environ["JUBATUS_PROGRAM"], *args], cwd=folder, check=True, capture_output=True)

        table.to_csv(folder + "/t.csv", index=False, encoding=encoding)
        run("learn", "t.csv", "--label", "load", "--encoding", encoding)
        predicted = run("predict", "t.jubatus", "t.csv", "--encoding", encoding).stdout
        found = {"predict": pd.read_csv(io.BytesIO(predicted))["prediction"]}

        with jubatus.local(folder + "/t.jubatus") as services:
            found["RPC"] = services.regression.estimate(X)
            url = "http://127.0.0.1:%d/v1/estimate" % services.regression.program.address.port
            with urllib.request.urlopen(url, X.to_json(orient="records").encode()) as response:
                found["HTTP"] = json.load(response)
    return found, JubatusRegressor().fit(X, table["load"]).predict(X)


class Dates(unittest.TestCase):
    def test_every_notation_and_encoding(self):
        plain = {places: answers(series(places, ISO), "utf-8") for places in (JAPAN, FRANCE)}
        for places, layout, encoding in FILES:
            with self.subTest(layout=layout, encoding=encoding):
                learned, fitted = answers(series(places, layout), encoding)
                want_learned, want_fitted = plain[places]
                np.testing.assert_array_equal(fitted, want_fitted)
                for way, found in learned.items():
                    np.testing.assert_array_equal(found, want_learned[way], way)
                    np.testing.assert_allclose(found, want_learned["RPC"], rtol=1e-4, err_msg=way)

    def test_the_notations_of_learn(self):
        days = pd.date_range("2022-01-01", periods=60, freq="9D")
        table = pd.DataFrame({"compact": days.strftime("%Y%m%d").astype(int), "date": 44562 + 9 * np.arange(60),
                              "week": days.strftime("%G-W%V"), "clock": TIMES[:60].strftime("%H:%d:%S"),
                              "moscow": days.strftime("%Y-%m-%d 10:00 MSK"),
                              "start": 1_700_000_000 + 3600 * np.arange(60), "price": 20000 + np.arange(60) ** 2})
        self.assertEqual(notations(table),
                         {"compact": "ymd", "date": "excel", "week": "period", "clock": "h:mm:ss", "moscow": "ymd"})
        columns = JubatusRegressor().fit(table, range(60))._declared["columns"]
        self.assertEqual(columns["start"]["kind"], "time")
        self.assertNotIn("price", columns)

    def test_a_late_row_proves_the_order(self):
        self.assertEqual(notations(pd.DataFrame({"at": ["01/02/2022"] * 30000 + ["01/22/2022"] * 3000})), {"at": "mdy"})

    def test_ambiguous_columns_are_refused(self):
        for values in ["01/02/2022", "03/02/2022"], ["2022-01-02 10:00 CST", "2022-01-03 10:00 CST"], ["950", "1.2K"]:
            with self.assertRaisesRegex(ValueError, "does not show what .* in the column 'x' means"):
                notations(pd.DataFrame({"x": values}))
        self.assertEqual(notations(pd.DataFrame({"x": ["01/02/2022"] * 2})), {})
        config = {"edition": 3, "method": "adaptive", "columns": {"x": "category"}}
        self.assertEqual(notations(pd.DataFrame({"x": ["01/02/2022", "03/02/2022"]}), config), {})

    def test_codes_get_no_notation(self):
        versions = ["2024.1.1"] * 6000 + ["2023.3.2", "2024.1.4", "2024.2.1"]
        self.assertEqual(notations(pd.DataFrame({"app": versions, "date": versions})), {"date": "ymd"})

    def test_periods_are_times(self):
        months = pd.period_range("2012-01", periods=24, freq="M")
        table = pd.DataFrame({"month": months, "text": months.astype(str), "quarter": months.asfreq("Q"),
                              "year": months.asfreq("Y"), "season": ["2011-12", "2012-13"] * 12})
        self.assertEqual(notations(table), dict.fromkeys(["month", "text", "quarter", "year"], "period"))

    def test_declarations(self):
        american = list(TIMES.strftime("%m/%d/%Y"))
        self.assertEqual(notations([{"order": {"n": 1, "at": text}} for text in american]), {"order/at": "mdy"})
        self.assertEqual(notations(pd.DataFrame({"a": [*TIMES[:30], None, *american], "b": "1/2/2023"})),
                         {"a": "mdy", "b": "mdy"})
        self.assertEqual(notations(pd.DataFrame({"version": ["1.13.10", "1.14.10"] * 20})), {})

        config = {"edition": 3, "method": "adaptive", "columns": {"at": "category"}}
        self.assertEqual(notations(pd.DataFrame({"at": american}), config), {})
