import math
import struct
import unittest

from jubatus.msgpack import Unpacker, packb, unpackb


class Text(str):
    pass


class Point:
    def to_msgpack(self):
        return 1, 2


class PackTest(unittest.TestCase):
    def test_bytes(self):
        """The bytes are those of the first version of MessagePack."""
        for value, want in [
            (None, "c0"), (False, "c2"), (True, "c3"),
            (0, "00"), (127, "7f"), (128, "cc80"), (255, "ccff"), (256, "cd0100"), (65535, "cdffff"),
            (65536, "ce00010000"), (2**32 - 1, "ceffffffff"), (2**32, "cf0000000100000000"),
            (2**64 - 1, "cfffffffffffffffff"),
            (-1, "ff"), (-32, "e0"), (-33, "d0df"), (-128, "d080"), (-129, "d1ff7f"), (-32768, "d18000"),
            (-32769, "d2ffff7fff"), (-2**31, "d280000000"), (-2**31 - 1, "d3ffffffff7fffffff"),
            (-2**63, "d38000000000000000"),
            (1.0, "cb3ff0000000000000"), (-0.0, "cb8000000000000000"), (math.inf, "cb7ff0000000000000"),
            ("", "a0"), ("é", "a2c3a9"), (b"\xff", "a1ff"), (bytearray(b"a"), "a161"), (memoryview(b"a"), "a161"),
            (Text("a"), "a161"), ("\udcff", "a1ff"),
            ([], "90"), ((1, [2]), "92019102"), ({}, "80"), ({"a": 1}, "81a16101"), (Point(), "920102"),
        ]:
            with self.subTest(value=value):
                self.assertEqual(packb(value).hex(), want)

    def test_headers(self):
        for value, want in [
            ("x" * 31, b"\xbf"), ("x" * 32, b"\xda\x00\x20"), ("x" * 65535, b"\xda\xff\xff"),
            ("x" * 65536, b"\xdb\x00\x01\x00\x00"),
            ([0] * 15, b"\x9f"), ([0] * 16, b"\xdc\x00\x10"), ([0] * 65536, b"\xdd\x00\x01\x00\x00"),
            (dict.fromkeys(range(15)), b"\x8f"), (dict.fromkeys(range(16)), b"\xde\x00\x10"),
            (dict.fromkeys(range(65536)), b"\xdf\x00\x01\x00\x00"),
        ]:
            with self.subTest(header=want):
                packed = packb(value)
                self.assertEqual(packed[:len(want)], want)
                self.assertEqual(unpackb(packed, encoding="utf-8"), value)

    def test_errors(self):
        for value, error in [(2**64, OverflowError), (-2**63 - 1, OverflowError), (object(), TypeError),
                             ({1, 2}, TypeError), (1j, TypeError)]:
            with self.subTest(value=value), self.assertRaises(error):
                packb(value)


class UnpackTest(unittest.TestCase):
    def test_other_forms(self):
        """What servers do not send, but other programs do."""
        for data, want in [
            ("d90161", b"a"), ("c40161", b"a"), ("c5000161", b"a"), ("c60000000161", b"a"),
            ("cd0001", 1), ("d3ffffffffffffffff", -1), ("ca3fc00000", 1.5), ("dd0000000101", [1]),
            ("de000101c0", {1: None}),
        ]:
            with self.subTest(data=data):
                self.assertEqual(unpackb(bytes.fromhex(data)), want)

    def test_nan(self):
        self.assertTrue(math.isnan(unpackb(packb(math.nan))))

    def test_text(self):
        value = {"é": ["\udcff", "x"]}
        self.assertEqual(unpackb(packb(value), encoding="utf-8"), value)

    def test_errors(self):
        for data in ["", "a2c3", "cb3f", "9201", "81a161", "c1", "d40000", "c0c0"]:
            with self.subTest(data=data), self.assertRaises(ValueError):
                unpackb(bytes.fromhex(data))

    def test_in_parts(self):
        """Values arrive in parts of any size."""
        values = [[1, 0, None, {"key": [1.5, "text" * 20]}], "x" * 1000, -5, [[], {}, None]]
        data = b"".join(map(packb, values))
        for size in (1, 2, 3, 7, 100, len(data)):
            with self.subTest(size=size):
                parts = iter([data[i:i + size] for i in range(0, len(data), size)])
                unpacker = Unpacker(lambda: next(parts), "utf-8")
                unpacker.feed(next(parts))
                self.assertEqual([unpacker.unpack() for _ in values], values)
                self.assertTrue(unpacker.empty())

    def test_iteration_leaves_an_incomplete_value(self):
        values = [[1, 0, None, [1.5, "text" * 20]], -5, {"key": "x" * 40}]
        data = b"".join(map(packb, values))
        for cut in range(len(data) + 1):
            with self.subTest(cut=cut):
                unpacker = Unpacker(self.fail, "utf-8")
                unpacker.feed(data[:cut])
                whole = list(unpacker)
                unpacker.feed(data[cut:])
                self.assertEqual(whole + list(unpacker), values)
                self.assertTrue(unpacker.empty())

    def test_absurd_size(self):
        """Memory is used for what arrives, not for what is announced."""
        with self.assertRaises(ValueError):
            unpackb(struct.pack(">BI", 0xDB, 2**32 - 1) + b"x")
        with self.assertRaises(ValueError):
            unpackb(struct.pack(">BI", 0xDD, 2**32 - 1) + b"x")


if __name__ == "__main__":
    unittest.main()
