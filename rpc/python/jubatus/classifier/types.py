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


class LabeledDatum(Struct):
    """A datum and the label it belongs to.

    Attributes:
        label: The label.
        data: The datum.
    """

    NAME = "labeled_datum"
    FIELDS = ("label", "data")
    TYPE = TTuple(TString(), TDatum())

    def __init__(self, label: str, data: Datum) -> None:
        self.label = label
        self.data = data


LabeledDatumLike = Union[LabeledDatum, Tuple[_hints.Name, _hints.Row], Mapping[str, Any]]


class EstimateResult(Struct):
    """A label and its score for a datum.

    Attributes:
        label: The label.
        score: The score: the larger, the better the label fits.
    """

    NAME = "estimate_result"
    FIELDS = ("label", "score")
    TYPE = TTuple(TString(), TFloat())

    def __init__(self, label: str, score: float) -> None:
        self.label = label
        self.score = score


EstimateResultLike = Union[EstimateResult, Tuple[_hints.Name, _hints.Number], Mapping[str, Any]]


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


class LabelPrediction(Struct):
    """A classified datum whose label is not known yet.

    Attributes:
        id: The id for the method label.
        label: The label with the best score, empty if there are no labels or no key of the datum is known.
        scores: All labels and their scores; none if no key of the datum is known.
        probability: The probability that the label is right; only with the method adaptive. Otherwise None.
        reason: Why there is no answer. Otherwise None.
    """

    NAME = "label_prediction"
    FIELDS = ("id", "label", "scores")
    TYPE = TTuple(TString(), TString(), TList(TUserDef(EstimateResult)))
    _OPTIONAL = [("probability", TFloat()), ("reason", TString())]

    probability: Union[float, None] = None
    reason: Union[str, None] = None

    def __init__(self, id: str, label: str, scores: List[EstimateResult]) -> None:
        self.id = id
        self.label = label
        self.scores = scores


LabelPredictionLike = Union[LabelPrediction, Tuple[_hints.Name, _hints.Name, Many[EstimateResultLike]], Mapping[str, Any]]


class LabelExplanation(Struct):
    """The reasons for the score of a label.

    Attributes:
        label: The label.
        score: The label's score, the sum of what follows.
        features: With linear methods, what the features contribute to the score, the largest part first.
        neighbors: With nearest neighbor methods, the label's neighbors and the weights of their votes.
    """

    NAME = "label_explanation"
    FIELDS = ("label", "score", "features", "neighbors")
    TYPE = TTuple(TString(), TFloat(), TList(TUserDef(Feature)), TList(TUserDef(IdWithScore)))

    def __init__(self, label: str, score: float, features: List[Feature], neighbors: List[IdWithScore]) -> None:
        self.label = label
        self.score = score
        self.features = features
        self.neighbors = neighbors


LabelExplanationLike = Union[LabelExplanation, Tuple[_hints.Name, _hints.Number, Many[FeatureLike], Many[IdWithScoreLike]], Mapping[str, Any]]


class LabelQuality(Struct):
    """The quality of the answers for one label.

    Attributes:
        label: The label.
        examples: How many examples had this label.
        answers: How often it was the answer.
        right: How often that was right.
        precision: The share of right ones among the answers.
        recall: The share of right answers among the examples.
        average_precision: The mean precision over the label's recent thresholds; only if it has any, and not in last_500. Otherwise None.
    """

    NAME = "label_quality"
    FIELDS = ("label", "examples", "answers", "right", "precision", "recall")
    TYPE = TTuple(TString(), TInt(False, 8), TInt(False, 8), TInt(False, 8), TFloat(), TFloat())
    _OPTIONAL = [("average_precision", TFloat())]

    average_precision: Union[float, None] = None

    def __init__(self, label: str, examples: int, answers: int, right: int, precision: float, recall: float) -> None:
        self.label = label
        self.examples = examples
        self.answers = answers
        self.right = right
        self.precision = precision
        self.recall = recall


LabelQualityLike = Union[LabelQuality, Tuple[_hints.Name, _hints.Integer, _hints.Integer, _hints.Integer, _hints.Number, _hints.Number], Mapping[str, Any]]


class Threshold(Struct):
    """The recent examples for which a label had at least some probability.

    Attributes:
        probability: That probability.
        share: Their share of all examples.
        precision: The share of them that had the label.
        recall: Their share of the examples that had the label.
        examples: How many they are; earlier ones count less.
    """

    NAME = "threshold"
    FIELDS = ("probability", "share", "precision", "recall", "examples")
    TYPE = TTuple(TFloat(), TFloat(), TFloat(), TFloat(), TFloat())

    def __init__(self, probability: float, share: float, precision: float, recall: float, examples: float) -> None:
        self.probability = probability
        self.share = share
        self.precision = precision
        self.recall = recall
        self.examples = examples


ThresholdLike = Union[Threshold, Tuple[_hints.Number, _hints.Number, _hints.Number, _hints.Number, _hints.Number], Mapping[str, Any]]


class Confusion(Struct):
    """A label that was mistaken for another one.

    Attributes:
        label: The right label.
        answer: The label that was the answer.
        count: How often this happened.
    """

    NAME = "confusion"
    FIELDS = ("label", "answer", "count")
    TYPE = TTuple(TString(), TString(), TInt(False, 8))

    def __init__(self, label: str, answer: str, count: int) -> None:
        self.label = label
        self.answer = answer
        self.count = count


ConfusionLike = Union[Confusion, Tuple[_hints.Name, _hints.Name, _hints.Integer], Mapping[str, Any]]


class ClassifierWindow(Struct):
    """The quality of a classifier over its latest examples.

    Attributes:
        examples: How many examples there are.
        right: How many were classified correctly.
        accuracy: The share of right answers.
        log_loss: The mean log loss of the scores.
        labels: The quality for each label.
        confusion: The mistakes, the most frequent one first.
        baselines: How the model compares with the most frequent and the previous label. Otherwise None.
    """

    NAME = "classifier_window"
    FIELDS = ("examples", "right", "accuracy", "log_loss", "labels", "confusion")
    TYPE = TTuple(TInt(False, 8), TInt(False, 8), TFloat(), TFloat(), TList(TUserDef(LabelQuality)), TList(TUserDef(Confusion)))
    _OPTIONAL = [("baselines", TMap(TString(), TFloat()))]

    baselines: Union[Dict[str, float], None] = None

    def __init__(self, examples: int, right: int, accuracy: float, log_loss: float, labels: List[LabelQuality], confusion: List[Confusion]) -> None:
        self.examples = examples
        self.right = right
        self.accuracy = accuracy
        self.log_loss = log_loss
        self.labels = labels
        self.confusion = confusion


ClassifierWindowLike = Union[ClassifierWindow, Tuple[_hints.Integer, _hints.Integer, _hints.Number, _hints.Number, Many[LabelQualityLike], Many[ConfusionLike]], Mapping[str, Any]]


class ClassifierPoint(Struct):
    """The quality of a classifier over successive examples.

    Attributes:
        until: The time of the last one, in Unix seconds.
        examples: How many examples there are.
        right: How many were classified correctly.
        log_loss: The mean log loss of the scores.
        drifts: How often the answers suddenly became worse.
        label_shift: When the labels' shares jumped, in Unix seconds; only if that was noticed during this point. Otherwise None.
    """

    NAME = "classifier_point"
    FIELDS = ("until", "examples", "right", "log_loss", "drifts")
    TYPE = TTuple(TFloat(), TInt(False, 8), TInt(False, 8), TFloat(), TInt(False, 8))
    _OPTIONAL = [("label_shift", TFloat())]

    label_shift: Union[float, None] = None

    def __init__(self, until: float, examples: int, right: int, log_loss: float, drifts: int) -> None:
        self.until = until
        self.examples = examples
        self.right = right
        self.log_loss = log_loss
        self.drifts = drifts


ClassifierPointLike = Union[ClassifierPoint, Tuple[_hints.Number, _hints.Integer, _hints.Integer, _hints.Number, _hints.Integer], Mapping[str, Any]]


class ClassifierMistake(Struct):
    """An example that was classified wrongly.

    Attributes:
        at: When it was learned, in Unix seconds.
        data: The datum, without the end of long texts.
        label: The right label.
        answer: The label that was the answer.
        features: What spoke for the answer, above 0, or for the label, below 0.
    """

    NAME = "classifier_mistake"
    FIELDS = ("at", "data", "label", "answer", "features")
    TYPE = TTuple(TFloat(), TDatum(), TString(), TString(), TList(TUserDef(Feature)))

    def __init__(self, at: float, data: Datum, label: str, answer: str, features: List[Feature]) -> None:
        self.at = at
        self.data = data
        self.label = label
        self.answer = answer
        self.features = features


ClassifierMistakeLike = Union[ClassifierMistake, Tuple[_hints.Number, _hints.Row, _hints.Name, _hints.Name, Many[FeatureLike]], Mapping[str, Any]]


class ClassifierEvaluation(Struct):
    """The quality of a classifier since it started.

    Attributes:
        examples: How many examples there are.
        right: How many were classified correctly.
        accuracy: The share of right answers.
        log_loss: The mean log loss of the scores.
        labels: The quality for each label.
        confusion: The mistakes, the most frequent one first.
        last_500: The same for the last 500 examples.
        last_5000: The same for the last 5,000 examples.
        curve: The whole time in up to 240 points.
        drifts: How often the answers suddenly became worse.
        mistakes: The latest mistakes, the newest first.
        baselines: How the model compares with the most frequent and the previous label. Otherwise None.
    """

    NAME = "classifier_evaluation"
    FIELDS = ("examples", "right", "accuracy", "log_loss", "labels", "confusion", "last_500", "last_5000", "curve", "drifts", "mistakes")
    TYPE = TTuple(TInt(False, 8), TInt(False, 8), TFloat(), TFloat(), TList(TUserDef(LabelQuality)), TList(TUserDef(Confusion)), TUserDef(ClassifierWindow), TUserDef(ClassifierWindow), TList(TUserDef(ClassifierPoint)), TInt(False, 8), TList(TUserDef(ClassifierMistake)))
    _OPTIONAL = [("baselines", TMap(TString(), TFloat()))]

    baselines: Union[Dict[str, float], None] = None

    def __init__(self, examples: int, right: int, accuracy: float, log_loss: float, labels: List[LabelQuality], confusion: List[Confusion], last_500: ClassifierWindow, last_5000: ClassifierWindow, curve: List[ClassifierPoint], drifts: int, mistakes: List[ClassifierMistake]) -> None:
        self.examples = examples
        self.right = right
        self.accuracy = accuracy
        self.log_loss = log_loss
        self.labels = labels
        self.confusion = confusion
        self.last_500 = last_500
        self.last_5000 = last_5000
        self.curve = curve
        self.drifts = drifts
        self.mistakes = mistakes


ClassifierEvaluationLike = Union[ClassifierEvaluation, Tuple[_hints.Integer, _hints.Integer, _hints.Number, _hints.Number, Many[LabelQualityLike], Many[ConfusionLike], ClassifierWindowLike, ClassifierWindowLike, Many[ClassifierPointLike], _hints.Integer, Many[ClassifierMistakeLike]], Mapping[str, Any]]
