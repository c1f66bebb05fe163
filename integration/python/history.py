"""Tests estimators whose configuration has a column with a history."""

import os
import random
import tempfile
import unittest

from jubatus.estimators import JubatusRegressor

CONFIG = {"edition": 3, "method": "adaptive", "columns": {"shop": {"kind": "category", "history": True}}}
RANDOM = random.Random(1)
ROWS = [{"shop": RANDOM.randrange(20), "price": RANDOM.random()} for _ in range(300)]
SALES = [row["shop"] + i / 10 for i, row in enumerate(ROWS)]


class History(unittest.TestCase):
    def test_rows_keep_their_order(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "m.jubatus")
            JubatusRegressor(CONFIG).fit(ROWS[:50], SALES[:50]).save(path)
            for config in CONFIG, path:
                usual, ordered = (JubatusRegressor(config, shuffle=shuffle).fit(ROWS, SALES) for shuffle in (True, False))
                self.assertEqual(list(usual.predict(ROWS)), list(ordered.predict(ROWS)))
