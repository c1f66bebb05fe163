"""Tests that a value gets the same answer from a Parquet file and from Python."""

import datetime
import decimal
import json
import os
import subprocess
import tempfile
import unittest
import uuid

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

import jubatus

VECTOR = pa.struct([("type", pa.int8()), ("size", pa.int32()),
                    ("indices", pa.list_(pa.int32())), ("values", pa.list_(pa.float64()))])
COUNTS = pa.map_(pa.string(), pa.float64())
WORDS = ["red", "green", "blue", "grün"]


def moment(i):
    return datetime.datetime(2024, 1, 1) + datetime.timedelta(days=50, hours=5, milliseconds=500) * i


# Each column has a type, and a function that returns its value for 0 to 3.
COLUMNS = {
    "null": (pa.null(), lambda i: None),
    "bool": (pa.bool_(), lambda i: i > 1),
    **{name: (name, lambda i: 30 * i) for name in ("int8", "int16", "int32", "uint8", "uint16", "uint32")},
    "int64": (pa.int64(), lambda i: -2 ** 62 + i),
    "uint64": (pa.uint64(), lambda i: 2 ** 63 + i),
    **{name: (name, lambda i: 0.1 + 0.3 * i) for name in ("float16", "float32", "float64")},
    "decimal": (pa.decimal128(9, 2), lambda i: decimal.Decimal("1.10") * i),
    "long_decimal": (pa.decimal128(38, 0), lambda i: decimal.Decimal(10 ** 18 + i)),
    "decimal256": (pa.decimal256(40, 2), lambda i: decimal.Decimal("1.10") * i),
    **{name: (name, WORDS.__getitem__) for name in ("string", "large_string", "string_view")},
    **{name: (name, lambda i: WORDS[i].encode()) for name in ("binary", "large_binary", "binary_view")},
    "fixed_binary": (pa.binary(2), lambda i: b"a%d" % i),
    "no_text": (pa.binary(), lambda i: b"\xff%d" % i),
    "uuid": (pa.uuid(), lambda i: uuid.UUID(int=2 ** 127 + i).bytes),
    "dictionary": (pa.dictionary(pa.int8(), pa.string()), WORDS.__getitem__),
    **{name: (name, lambda i: moment(i).date()) for name in ("date32", "date64")},
    "time32": (pa.time32("ms"), lambda i: moment(i).time()),
    "time64": (pa.time64("ns"), lambda i: moment(i).time()),
    "timestamp": (pa.timestamp("ns"), moment),
    "zoned": (pa.timestamp("us", "Europe/Paris"), moment),
    "duration": (pa.duration("ms"), lambda i: moment(i) - moment(0)),
    "list": (pa.list_(pa.float64()), lambda i: [i, None, 0.5 - i]),
    "large_list": (pa.large_list(pa.binary()), lambda i: [word.encode() for word in WORDS[:i]]),
    "fixed_list": (pa.list_(pa.float32(), 32), lambda i: [0.1 * i] * 32),
    "times": (pa.list_(pa.timestamp("us")), lambda i: [moment(i)]),
    "struct": (pa.struct([("a", pa.float64()), ("b", pa.binary())]), lambda i: (0.1 * i, WORDS[i].encode())),
    "map": (COUNTS, lambda i: [(WORDS[i], 1.5), ("all", i)]),
    "map_of_integers": (pa.map_(pa.int32(), pa.string()), lambda i: [(7, WORDS[i])]),
    "map_of_bools": (pa.map_(pa.bool_(), pa.int8()), lambda i: [(True, i)]),
    "deep": (pa.list_(pa.struct([("m", pa.map_(pa.binary(), COUNTS))])), lambda i: [{"m": [(b"k", [("n", i)])]}]),
    "vector": (VECTOR, lambda i: (0, 4, [i], [2.0]) if i else (1, None, None, [2.0, 0, 0, 0])),
    "wide_vector": (VECTOR, lambda i: (0, 1 << 18, [1000 * i], [2.0])),
}

# These libraries lose the type or the digits of some columns, or cannot read them.
LOST = {
    "pandas": {"map_of_integers", "map_of_bools", "int64", "uint64"},
    "Polars": {"decimal256", "uuid"},
}

# A file's narrow float is its shortest decimal, and Python's is its exact value. Other answers must be identical.
TOLERANCE = {"float16": 0.05, "float32": 1e-4, "fixed_list": 1e-4}

READERS = {
    "Arrow": pq.read_table,
    "pandas": pd.read_parquet,
    "pandas with Arrow's types": lambda path, columns: pd.read_parquet(path, columns=columns, dtype_backend="pyarrow"),
    "Polars": lambda path, columns: pl.from_arrow(pq.read_table(path, columns=columns)),
}


def write(path, repeats):
    """Writes a table in which each column has a block of rows to itself, so that it alone decides their answers."""
    rows = [(name, i) for name in COLUMNS for i in range(4)] * repeats
    table = {name: pa.array([value(i) if own == name else None for own, i in rows], kind)
             for name, (kind, value) in COLUMNS.items()}
    pq.write_table(pa.table({**table, "y": [10.5 * i for _, i in rows]}), path)


def run(*args):
    return subprocess.run([os.environ["JUBATUS_PROGRAM"], *args], check=True, stdout=subprocess.PIPE).stdout


class ArrowTypes(unittest.TestCase):
    def test_file_and_python_get_equal_answers(self):
        with tempfile.TemporaryDirectory() as folder:
            examples, queries, model = (os.path.join(folder, name) for name in ("a.parquet", "b.parquet", "model"))
            write(examples, 10)
            write(queries, 1)
            run("learn", examples, "--label", "y", "--out", model)
            lines = run("predict", model + ".jubatus", queries, "--format", "json").splitlines()
            answers = [json.loads(line)["prediction"] for line in lines]

            with jubatus.local(model + ".jubatus") as local:
                self.assertEqual(json.loads(local.regression.get_config())["columns"]["zoned"]["zone"], "Europe/Paris")
                # The command gives no answer to a row without values, but estimate does.
                answers = [local.regression.estimate([{}])[0] if answer == "" else answer for answer in answers]
                for i, name in enumerate(COLUMNS):
                    self.compare(local.regression, queries, name, slice(4 * i, 4 * i + 4), answers)

    def compare(self, model, path, name, block, answers):
        for library, read in READERS.items():
            if name in LOST.get(library, ()):
                continue
            with self.subTest(column=name, library=library):
                self.assertEqual(len(set(answers[block])) > 1, name not in ("null", "no_text"))
                got = model.estimate(read(path, columns=[name])[block])
                np.testing.assert_allclose(got, answers[block], rtol=0, atol=TOLERANCE.get(name, 0))


if __name__ == "__main__":
    unittest.main()
