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


class ScoredDatum(Struct):
    """A datum and its target value.

    Attributes:
        score: The value to learn.
        data: The datum.
    """

    NAME = "scored_datum"
    FIELDS = ("score", "data")
    TYPE = TTuple(TFloat(), TDatum())

    def __init__(self, score: float, data: Datum) -> None:
        self.score = score
        self.data = data


ScoredDatumLike = Union[ScoredDatum, Tuple[_hints.Number, _hints.Row], Mapping[str, Any]]


class Feature(Struct):
    """A feature of a datum and its weight.

    Attributes:
        key: The feature's name, as the converter builds it.
        value: The feature's weight.
    """

    NAME = "feature"
    FIELDS = ("key", "value")
    TYPE = TTuple(TString(), TFloat())

    def __init__(self, key: str, value: float) -> None:
        self.key = key
        self.value = value


FeatureLike = Union[Feature, Tuple[_hints.Name, _hints.Number], Mapping[str, Any]]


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


class ValuePrediction(Struct):
    """A predicted value that is not known yet.

    Attributes:
        id: The id for the method label.
        value: The predicted value; NaN if the model is untrained, or knows no key of the datum.
        reason: Why there is no answer. Otherwise None.
    """

    NAME = "value_prediction"
    FIELDS = ("id", "value")
    TYPE = TTuple(TString(), TFloat())
    _OPTIONAL = [("reason", TString())]

    reason: Union[str, None] = None

    def __init__(self, id: str, value: float) -> None:
        self.id = id
        self.value = value


ValuePredictionLike = Union[ValuePrediction, Tuple[_hints.Name, _hints.Number], Mapping[str, Any]]


class ValueExplanation(Struct):
    """The reasons for a predicted value.

    Attributes:
        value: The predicted value, the sum of what follows.
        features: With linear methods, what the features contribute to the value, the largest part first.
        neighbors: With nearest neighbor methods, what the neighbors contribute to the value.
    """

    NAME = "value_explanation"
    FIELDS = ("value", "features", "neighbors")
    TYPE = TTuple(TFloat(), TList(TUserDef(Feature)), TList(TUserDef(IdWithScore)))

    def __init__(self, value: float, features: List[Feature], neighbors: List[IdWithScore]) -> None:
        self.value = value
        self.features = features
        self.neighbors = neighbors


ValueExplanationLike = Union[ValueExplanation, Tuple[_hints.Number, Many[FeatureLike], Many[IdWithScoreLike]], Mapping[str, Any]]


class RegressionWindow(Struct):
    """The quality of a regression over its latest examples.

    Attributes:
        examples: How many examples there are.
        mae: The mean absolute error.
        rmse: The root of the mean squared error.
        baselines: How the model compares with the mean and the previous value. Otherwise None.
    """

    NAME = "regression_window"
    FIELDS = ("examples", "mae", "rmse")
    TYPE = TTuple(TInt(False, 8), TFloat(), TFloat())
    _OPTIONAL = [("baselines", TMap(TString(), TFloat()))]

    baselines: Union[Dict[str, float], None] = None

    def __init__(self, examples: int, mae: float, rmse: float) -> None:
        self.examples = examples
        self.mae = mae
        self.rmse = rmse


RegressionWindowLike = Union[RegressionWindow, Tuple[_hints.Integer, _hints.Number, _hints.Number], Mapping[str, Any]]


class RegressionPoint(Struct):
    """The quality of a regression over successive examples.

    Attributes:
        until: The time of the last one, in Unix seconds.
        examples: How many examples there are.
        mae: The mean absolute error.
        rmse: The root of the mean squared error.
        drifts: How often the predictions suddenly became worse.
    """

    NAME = "regression_point"
    FIELDS = ("until", "examples", "mae", "rmse", "drifts")
    TYPE = TTuple(TFloat(), TInt(False, 8), TFloat(), TFloat(), TInt(False, 8))

    def __init__(self, until: float, examples: int, mae: float, rmse: float, drifts: int) -> None:
        self.until = until
        self.examples = examples
        self.mae = mae
        self.rmse = rmse
        self.drifts = drifts


RegressionPointLike = Union[RegressionPoint, Tuple[_hints.Number, _hints.Integer, _hints.Number, _hints.Number, _hints.Integer], Mapping[str, Any]]


class RegressionMistake(Struct):
    """An example whose prediction had a large error.

    Attributes:
        at: When it was learned, in Unix seconds.
        data: The datum, without the end of long texts.
        value: The right value.
        answer: The predicted value.
        features: What the features contributed to the prediction.
    """

    NAME = "regression_mistake"
    FIELDS = ("at", "data", "value", "answer", "features")
    TYPE = TTuple(TFloat(), TDatum(), TFloat(), TFloat(), TList(TUserDef(Feature)))

    def __init__(self, at: float, data: Datum, value: float, answer: float, features: List[Feature]) -> None:
        self.at = at
        self.data = data
        self.value = value
        self.answer = answer
        self.features = features


RegressionMistakeLike = Union[RegressionMistake, Tuple[_hints.Number, _hints.Row, _hints.Number, _hints.Number, Many[FeatureLike]], Mapping[str, Any]]


class RegressionEvaluation(Struct):
    """The quality of a regression since it started.

    Attributes:
        examples: How many examples there are.
        mae: The mean absolute error.
        rmse: The root of the mean squared error.
        last_500: The same for the last 500 examples.
        last_5000: The same for the last 5,000 examples.
        curve: The whole time in up to 240 points.
        drifts: How often the predictions suddenly became worse.
        mistakes: The latest large errors, the newest first.
        baselines: How the model compares with the mean and the previous value. Otherwise None.
    """

    NAME = "regression_evaluation"
    FIELDS = ("examples", "mae", "rmse", "last_500", "last_5000", "curve", "drifts", "mistakes")
    TYPE = TTuple(TInt(False, 8), TFloat(), TFloat(), TUserDef(RegressionWindow), TUserDef(RegressionWindow), TList(TUserDef(RegressionPoint)), TInt(False, 8), TList(TUserDef(RegressionMistake)))
    _OPTIONAL = [("baselines", TMap(TString(), TFloat()))]

    baselines: Union[Dict[str, float], None] = None

    def __init__(self, examples: int, mae: float, rmse: float, last_500: RegressionWindow, last_5000: RegressionWindow, curve: List[RegressionPoint], drifts: int, mistakes: List[RegressionMistake]) -> None:
        self.examples = examples
        self.mae = mae
        self.rmse = rmse
        self.last_500 = last_500
        self.last_5000 = last_5000
        self.curve = curve
        self.drifts = drifts
        self.mistakes = mistakes


RegressionEvaluationLike = Union[RegressionEvaluation, Tuple[_hints.Integer, _hints.Number, _hints.Number, RegressionWindowLike, RegressionWindowLike, Many[RegressionPointLike], _hints.Integer, Many[RegressionMistakeLike]], Mapping[str, Any]]
