# Code generated from the service tables by go generate. DO NOT EDIT.
"""The structs that the service takes and returns."""

from typing import Any, Dict, List, Mapping, Tuple, Union

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *


class IdWithScore(Struct):
    """A row's id and its score.

    Attributes:
        id: The row's id.
        score: The row's score, similarity or distance.
    """

    NAME = "id_with_score"
    FIELDS = ("id", "score")
    TYPE = TTuple(TString(), TFloat())

    def __init__(self, id: str, score: float) -> None:
        self.id = id
        self.score = score


IdWithScoreLike = Union[IdWithScore, Tuple[_hints.Name, _hints.Number], Mapping[str, Any]]


class ValueCount(Struct):
    """A frequent value of a column.

    Attributes:
        value: The value.
        count: How often it was learned; too low if the column has more than 32 different values.
    """

    NAME = "value_count"
    FIELDS = ("value", "count")
    TYPE = TTuple(TString(), TInt(False, 8))

    def __init__(self, value: str, count: int) -> None:
        self.value = value
        self.count = count


ValueCountLike = Union[ValueCount, Tuple[_hints.Name, _hints.Integer], Mapping[str, Any]]


class Column(Struct):
    """A key of the data, and what the model has learned about its values.

    Attributes:
        key: The key; for an array, without indexes.
        kind: The kind: number, category, text, time, set, vector, binary or ignored.
        declared: Whether the configuration states the kind; otherwise it is that of most values.
        count: How many of the learned data had a value.
        min: The smallest number, or the earliest time in Unix seconds.
        max: The largest number, or the latest time in Unix seconds.
        length: The number of elements of the longest vector.
        values: The most frequent categories or elements of sets, the most frequent one first.
        dropped: How many values the declaration or the memory limit has dropped; only in classifiers and regressions of edition 3. Otherwise None.
        skew: How the latest queries differ from the examples; only while they do. Otherwise None.
    """

    NAME = "column"
    FIELDS = ("key", "kind", "declared", "count", "min", "max", "length", "values")
    TYPE = TTuple(TString(), TString(), TBool(), TInt(False, 8), TFloat(), TFloat(), TInt(False, 4), TList(TUserDef(ValueCount)))
    _OPTIONAL = [("dropped", TInt(False, 8)), ("skew", TString())]

    dropped: Union[int, None] = None
    skew: Union[str, None] = None

    def __init__(self, key: str, kind: str, declared: bool, count: int, min: float, max: float, length: int, values: List[ValueCount]) -> None:
        self.key = key
        self.kind = kind
        self.declared = declared
        self.count = count
        self.min = min
        self.max = max
        self.length = length
        self.values = values


ColumnLike = Union[Column, Tuple[_hints.Name, _hints.Name, bool, _hints.Integer, _hints.Number, _hints.Number, _hints.Integer, Many[ValueCountLike]], Mapping[str, Any]]


class RecommenderWindow(Struct):
    """The latest tested updates.

    Attributes:
        examples: How many updates were tested.
        ndcg: The mean nDCG@10 of the recommendations for their items, from 0 to 1.
        popularity_ndcg: The same for the items that were recently most popular.
    """

    NAME = "recommender_window"
    FIELDS = ("examples", "ndcg", "popularity_ndcg")
    TYPE = TTuple(TInt(False, 8), TFloat(), TFloat())

    def __init__(self, examples: int, ndcg: float, popularity_ndcg: float) -> None:
        self.examples = examples
        self.ndcg = ndcg
        self.popularity_ndcg = popularity_ndcg


RecommenderWindowLike = Union[RecommenderWindow, Tuple[_hints.Integer, _hints.Number, _hints.Number], Mapping[str, Any]]


class RecommenderPoint(Struct):
    """Successive tested updates.

    Attributes:
        until: The time of the last one, in Unix seconds.
        examples: How many updates were tested.
        ndcg: The mean nDCG@10 of the recommendations for their items, from 0 to 1.
        popularity_ndcg: The same for the items that were recently most popular.
    """

    NAME = "recommender_point"
    FIELDS = ("until", "examples", "ndcg", "popularity_ndcg")
    TYPE = TTuple(TFloat(), TInt(False, 8), TFloat(), TFloat())

    def __init__(self, until: float, examples: int, ndcg: float, popularity_ndcg: float) -> None:
        self.until = until
        self.examples = examples
        self.ndcg = ndcg
        self.popularity_ndcg = popularity_ndcg


RecommenderPointLike = Union[RecommenderPoint, Tuple[_hints.Number, _hints.Integer, _hints.Number, _hints.Number], Mapping[str, Any]]


class RecommenderEvaluation(Struct):
    """The tested updates since the server started.

    Attributes:
        examples: How many updates were tested.
        ndcg: The mean nDCG@10 of the recommendations for their items, from 0 to 1.
        popularity_ndcg: The same for the items that were recently most popular.
        last_500: The same for the last 500 tested updates.
        last_5000: The same for the last 5,000 tested updates.
        curve: The whole time in up to 240 points.
    """

    NAME = "recommender_evaluation"
    FIELDS = ("examples", "ndcg", "popularity_ndcg", "last_500", "last_5000", "curve")
    TYPE = TTuple(TInt(False, 8), TFloat(), TFloat(), TUserDef(RecommenderWindow), TUserDef(RecommenderWindow), TList(TUserDef(RecommenderPoint)))

    def __init__(self, examples: int, ndcg: float, popularity_ndcg: float, last_500: RecommenderWindow, last_5000: RecommenderWindow, curve: List[RecommenderPoint]) -> None:
        self.examples = examples
        self.ndcg = ndcg
        self.popularity_ndcg = popularity_ndcg
        self.last_500 = last_500
        self.last_5000 = last_5000
        self.curve = curve


RecommenderEvaluationLike = Union[RecommenderEvaluation, Tuple[_hints.Integer, _hints.Number, _hints.Number, RecommenderWindowLike, RecommenderWindowLike, Many[RecommenderPointLike]], Mapping[str, Any]]
