"""Calls for a type checker, which .ci/lint runs. It must refuse exactly those that have a comment."""

import dataclasses
import decimal
import pathlib
from typing import NamedTuple

import jubatus


@dataclasses.dataclass
class Order:
    km: float


class Point(NamedTuple):
    x: float


def calls(by_position: dict[int, float]) -> None:
    jubatus.local(pathlib.Path("iris.jubatus"), program=pathlib.Path("jubatus"))
    server = jubatus.connect(["a:9197", "b:9197"], tls=pathlib.Path("jubatus-tls"))
    server.classifier.train([(1, {"n": 1}), ("a", Order(1))])
    server.classifier.train(zip([1, 2], [Point(1), Point(2)]))
    server.classifier.classify({"n": n} for n in range(3))
    server.recommender.update_row(17, by_position)
    try:
        server.regression.train((decimal.Decimal(1), {"n": 1}))
    except jubatus.RPCError as error:
        print(error.learned + error.uncertain)

    server.classifier.classify("text")  # type: ignore[arg-type]
    server.classifier.predict(1)  # type: ignore[arg-type]
    server.recommender.update_row(1.5, {"n": 1})  # type: ignore[arg-type]
    server.stat.push("key", "1")  # type: ignore[arg-type]
