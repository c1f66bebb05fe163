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


class OutlierReason(Struct):
    """A value that makes a row unusual.

    Attributes:
        key: The value's key.
        kind: How it deviates, such as outlier, jump, gap, relation or pattern.
        value: The number, the seconds of a gap, or how often a string has occurred; 0 for the role query.
        expected: What would have been usual instead; 0 for the role query.
        text: The same as a sentence; empty for the role query.
    """

    NAME = "outlier_reason"
    FIELDS = ("key", "kind", "value", "expected", "text")
    TYPE = TTuple(TString(), TString(), TFloat(), TFloat(), TString())

    def __init__(self, key: str, kind: str, value: float, expected: float, text: str) -> None:
        self.key = key
        self.kind = kind
        self.value = value
        self.expected = expected
        self.text = text


OutlierReasonLike = Union[OutlierReason, Tuple[_hints.Name, _hints.Name, _hints.Number, _hints.Number, _hints.Name], Mapping[str, Any]]


class Outlier(Struct):
    """A row that was unlike the others.

    Attributes:
        at: When it was learned, in Unix seconds.
        score: Its outlier score at that time.
        data: The datum, without the end of long texts.
        reasons: Why it had this score, as from explain; only with tails. Otherwise None.
    """

    NAME = "outlier"
    FIELDS = ("at", "score", "data")
    TYPE = TTuple(TFloat(), TFloat(), TDatum())
    _OPTIONAL = [("reasons", TList(TUserDef(OutlierReason)))]

    reasons: Union[List[OutlierReason], None] = None

    def __init__(self, at: float, score: float, data: Datum) -> None:
        self.at = at
        self.score = score
        self.data = data


OutlierLike = Union[Outlier, Tuple[_hints.Number, _hints.Number, _hints.Row], Mapping[str, Any]]


class OutlierExplanation(Struct):
    """Why a row has its outlier score.

    Attributes:
        score: The score, as from calc_score.
        reasons: Up to five, the most important first; only with tails from edition 2 on, for scores from 2.
    """

    NAME = "outlier_explanation"
    FIELDS = ("score", "reasons")
    TYPE = TTuple(TFloat(), TList(TUserDef(OutlierReason)))

    def __init__(self, score: float, reasons: List[OutlierReason]) -> None:
        self.score = score
        self.reasons = reasons


OutlierExplanationLike = Union[OutlierExplanation, Tuple[_hints.Number, Many[OutlierReasonLike]], Mapping[str, Any]]
