"""Tests that estimators declare the zones of their columns of times."""

import collections
import json
import unittest
import zoneinfo
from unittest import mock

import numpy as np
import pandas as pd
import polars
import pyarrow

from jubatus.estimators import JubatusClassifier

Order = collections.namedtuple("Order", "at")

NEW_YORK = "America/New_York"
TIMES = pd.date_range("2024-02-01", periods=400, freq="7h", tz=NEW_YORK)
OPEN = (TIMES.hour >= 8) & (TIMES.hour < 20)


def frame(times):
    return pd.DataFrame({"at": times})


def zones(table, config=None):
    model = JubatusClassifier(config).fit(table, OPEN[:len(table)])
    columns = json.loads(model._client().get_config()).get("columns", {})
    return {key: each["zone"] for key, each in columns.items() if "zone" in each}


class Zones(unittest.TestCase):
    def test_an_instant_has_one_answer(self):
        model = JubatusClassifier().fit(frame(TIMES), OPEN)
        self.assertGreater(model.score(frame(TIMES), OPEN), 0.95)
        np.testing.assert_array_equal(model.predict_proba(frame(TIMES.tz_convert("Asia/Tokyo"))),
                                      model.predict_proba(frame(TIMES)))

    def test_declarations(self):
        for i, (table, want) in enumerate([
            (frame(TIMES.where(OPEN)), {"at": NEW_YORK}),
            (polars.from_pandas(frame(TIMES)), {"at": NEW_YORK}),
            (pyarrow.table(frame(TIMES)), {"at": NEW_YORK}),
            (frame(TIMES.tz_convert("dateutil/Europe/Berlin")), {"at": "Europe/Berlin"}),
            ([{"order": {"at": time}} for time in TIMES], {"order/at": NEW_YORK}),
            ([{"order": Order(time)} for time in TIMES], {"order/at": NEW_YORK}),
            ([{"size": {"x": 1, "y": 2}, "at": time} for time in TIMES.where(OPEN)], {"at": NEW_YORK}),
            (frame(TIMES.tz_convert("UTC")), {"at": "UTC"}),
            (frame(TIMES.tz_convert("Asia/Kolkata").astype(str)), {"at": "+05:30"}),
            (frame(TIMES.astype(str)), {"at": NEW_YORK}),
            (frame(TIMES.tz_convert("America/Bogota").astype(str)), {"at": "-05:00"}),
            (frame(TIMES.tz_convert("Europe/London").astype(str)), {"at": "Europe/London"}),
            (frame(["9999-12-31T23:59:59-05:00", *TIMES[1:].astype(str)]), {"at": NEW_YORK}),
            (frame(TIMES.tz_localize(None)), {}),
            (frame([*TIMES[1:], TIMES[0].tz_convert("UTC")]), {}),
        ]):
            with self.subTest(i):
                self.assertEqual(zones(table), want)

    def test_texts_of_one_winter(self):
        with self.assertWarnsRegex(UserWarning, "converts them to America/New_York.*-05:00"):
            model = JubatusClassifier().fit(frame(TIMES[:120].astype(str)), OPEN[:120])
        summer = TIMES[-100:]
        want = model.predict_proba(frame(summer.tz_localize(None)))
        for times in summer.astype(str), summer.tz_convert("UTC"):
            np.testing.assert_array_equal(model.predict_proba(frame(times)), want)

    def test_a_few_rows_do_not_decide(self):
        self.assertEqual(zones(frame(TIMES[:9])), {})

    def test_offsets_need_no_database_of_zones(self):
        texts = frame(TIMES.astype(str))
        with mock.patch("zoneinfo.ZoneInfo", side_effect=zoneinfo.ZoneInfoNotFoundError):
            self.assertEqual(zones(texts), {"at": NEW_YORK})

    def test_types_with_a_zone(self):
        arrow = pyarrow.table(frame(TIMES[:120].tz_convert("America/Toronto")))
        for table in arrow, polars.from_arrow(arrow), arrow.to_pandas(), arrow.to_pandas(types_mapper=pd.ArrowDtype):
            self.assertEqual(zones(table), {"at": "America/Toronto"})

    def test_the_configuration_decides(self):
        config = {"edition": 3, "method": "adaptive", "columns": {"at": "time", "order": "ignored"}}
        self.assertEqual(zones([{"at": time, "order": {"at": time}} for time in TIMES], config), {})

    def test_a_zone_that_the_program_refuses(self):
        with mock.patch("jubatus._zones._name", return_value="Mars/Olympus"):
            self.assertEqual(zones(frame(TIMES)), {})

    def test_a_refused_zone_leaves_the_notations(self):
        table = pd.DataFrame({"at": TIMES, "day": ["%d.12.2017" % (1 + i % 28) for i in range(len(TIMES))]})
        with mock.patch("jubatus._zones._name", return_value="Mars/Olympus"):
            estimator = JubatusClassifier().fit(table, [i % 2 for i in range(len(table))])
        self.assertEqual(estimator._declared["columns"]["day"]["notation"], "dmy")


if __name__ == "__main__":
    unittest.main()
