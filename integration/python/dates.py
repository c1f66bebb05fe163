"""Tests that one series gives the same answers in every notation and encoding, from predict, HTTP and Python."""

import io
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
import urllib.request

import numpy as np
import pandas as pd

import jubatus
from jubatus import _dates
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


def expand(text):
    """Yields the words of a text, with ranges such as {01..12} expanded as in bash."""
    for word in text.split():
        numbers = re.search(r"\{(\d+)\.\.(\d+)\}", word)
        if numbers is None:
            yield word
            continue
        for n in range(int(numbers[1]), int(numbers[2]) + 1):
            yield from expand(word.replace(numbers[0], str(n).zfill(len(numbers[1])), 1))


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

    def test_the_program_reads_the_same_texts(self):
        for text, _, iso in json.loads(pathlib.Path("../internal/cell/testdata/dates.json").read_bytes()):
            evidence = _dates._Evidence()
            evidence.add(text)
            self.assertEqual(evidence.dates, 1 if iso else 0, text)

    def test_the_program_finds_the_same_codes(self):
        cases = json.loads(pathlib.Path("../cmd/internal/tabular/dates/testdata/codes.json").read_bytes())
        for kind, columns in cases.items():
            for key, values in columns:
                evidence = _dates._Evidence()
                for value in expand(values):
                    evidence.add(value)
                self.assertEqual(evidence.like_codes(key), kind == "codes", (key, values))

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
        with self.assertWarnsRegex(UserWarning, "does not prove the order"):
            self.assertEqual(notations(pd.DataFrame({"at": american[:30]})), {})
