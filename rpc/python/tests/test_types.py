import unittest
from fractions import Fraction

from jubatus.classifier.types import EstimateResult, LabeledDatum
from jubatus.common import Datum, TDatum, TFloat, TInt, TList, TMap, TString, TUserDef
from jubatus.graph.types import Edge, PresetQuery, ShortestPathQuery

EMPTY = ([], [], [])


class ConvertTest(unittest.TestCase):
    def test_datum(self):
        datum = Datum.of({
            "text": "pills", "price": 9, "rate": 0.5, "half": Fraction(1, 2), "new": True, "none": None, "raw": b"\xff",
            "user": {"age": 31, "tags": ["a", {"b": 2}]},
        })
        self.assertEqual(datum.string_values, [("text", "pills"), ("user/tags[0]", "a")])
        self.assertEqual(datum.num_values, [
            ("price", 9.0), ("rate", 0.5), ("half", 0.5), ("new", 1.0), ("user/age", 31.0), ("user/tags[1]/b", 2.0)])
        self.assertEqual(datum.binary_values, [("raw", b"\xff")])
        self.assertEqual(dict(datum)["user/age"], 31)
        self.assertIs(Datum.of(datum), datum)

    def test_bad_datum(self):
        for value in ["text", 1, None, [], {1.5: "a"}, {"a": object()}, {"a": {"b": 1j}}]:
            with self.subTest(value=value), self.assertRaises(TypeError):
                Datum.of(value)

    def test_single(self):
        """A single element is a list of one."""
        data, examples = TList(TDatum()), TList(TUserDef(LabeledDatum))
        self.assertEqual(data.convert({}), [EMPTY])
        self.assertEqual(data.convert(Datum()), [EMPTY])
        self.assertEqual(data.convert([{}, Datum()]), [EMPTY, EMPTY])
        self.assertEqual(data.convert({} for _ in range(2)), [EMPTY, EMPTY])
        want = [["a", EMPTY]]
        for value in [("a", {}), ["a", Datum()], [("a", {})], [["a", {}]], LabeledDatum("a", Datum()),
                      LabeledDatum("a", {}), {"label": "a", "data": {}}, iter([("a", {})])]:
            with self.subTest(value=value):
                self.assertEqual(examples.convert(value), want)
        self.assertEqual(examples.convert([]), [])

    def test_bad_values(self):
        for kind, value, error in [
            (TList(TDatum()), "text", TypeError), (TList(TDatum()), 5, TypeError), (TList(TDatum()), None, TypeError),
            (TList(TUserDef(LabeledDatum)), [("a",)], TypeError),
            (TList(TUserDef(LabeledDatum)), [(1.5, {})], TypeError),
            (TUserDef(LabeledDatum), {"name": "a"}, TypeError), (TUserDef(LabeledDatum), 5, TypeError),
            (TFloat(), "1", TypeError), (TInt(True, 4), 1.0, TypeError), (TInt(True, 4), 2**31, ValueError),
            (TInt(False, 4), -1, ValueError), (TString(), b"a", TypeError),
            (TMap(TString(), TString()), {"a": 1.5}, TypeError), (TMap(TString(), TString()), [], TypeError),
        ]:
            with self.subTest(value=value), self.assertRaises(error):
                kind.convert(value)

    def test_nested(self):
        """Structs within structs are converted too."""
        self.assertEqual(
            TUserDef(ShortestPathQuery).convert(("1", "2", 3, ([("a", "b")], []))), ["1", "2", 3, [[["a", "b"]], []]])
        self.assertEqual(TUserDef(PresetQuery).convert({"edge_query": ("a", "b"), "node_query": []}),
                         [[["a", "b"]], []])


class OldTypesTest(unittest.TestCase):
    def test_strict(self):
        """The old interface accepts nothing but its own types."""
        for kind, value in [(TDatum(), {}), (TFloat(), 1), (TList(TDatum()), Datum()), (TUserDef(Edge), {})]:
            with self.subTest(value=value), self.assertRaises(TypeError):
                kind.to_msgpack(value)

    def test_result(self):
        result = EstimateResult.from_msgpack([b"spam", 0.5])
        self.assertEqual((result.label, result.score), ("spam", 0.5))
        self.assertEqual(dict([result]), {"spam": 0.5})
        self.assertEqual(repr(result), "estimate_result{label: spam, score: 0.5}")
        self.assertEqual(result.to_msgpack(), ["spam", 0.5])

    def test_not_utf8(self):
        result = EstimateResult.from_msgpack([b"\xff", 0.5])
        self.assertEqual(result.label.encode("utf-8", "surrogateescape"), b"\xff")


if __name__ == "__main__":
    unittest.main()
