# Code generated from the service tables by go generate. DO NOT EDIT.
"""The structs that the service takes and returns."""

from typing import Any, Dict, List, Mapping, Tuple, Union

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *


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


class Choice(Struct):
    """An arm that was chosen for a context.

    Attributes:
        id: The id for the method reward.
        arm_id: The arm.
        probability: The probability with which it was chosen.
    """

    NAME = "choice"
    FIELDS = ("id", "arm_id", "probability")
    TYPE = TTuple(TString(), TString(), TFloat())

    def __init__(self, id: str, arm_id: str, probability: float) -> None:
        self.id = id
        self.arm_id = arm_id
        self.probability = probability


ChoiceLike = Union[Choice, Tuple[_hints.Name, _hints.Name, _hints.Number], Mapping[str, Any]]


class RewardedDatum(Struct):
    """A choice and its reward.

    Attributes:
        arm_id: The arm.
        reward: The reward.
        context: The context.
    """

    NAME = "rewarded_datum"
    FIELDS = ("arm_id", "reward", "context")
    TYPE = TTuple(TString(), TFloat(), TDatum())

    def __init__(self, arm_id: str, reward: float, context: Datum) -> None:
        self.arm_id = arm_id
        self.reward = reward
        self.context = context


RewardedDatumLike = Union[RewardedDatum, Tuple[_hints.Name, _hints.Number, _hints.Row], Mapping[str, Any]]


class BanditWindow(Struct):
    """The latest rewards.

    Attributes:
        rewards: How many rewards there are.
        mean_reward: Their mean.
        baselines: The rewards of the bandit's own choices, of logged ones and of random choice; only with the method adaptive. Otherwise None.
    """

    NAME = "bandit_window"
    FIELDS = ("rewards", "mean_reward")
    TYPE = TTuple(TInt(False, 8), TFloat())
    _OPTIONAL = [("baselines", TMap(TString(), TFloat()))]

    baselines: Union[Dict[str, float], None] = None

    def __init__(self, rewards: int, mean_reward: float) -> None:
        self.rewards = rewards
        self.mean_reward = mean_reward


BanditWindowLike = Union[BanditWindow, Tuple[_hints.Integer, _hints.Number], Mapping[str, Any]]


class BanditPoint(Struct):
    """Successive rewards.

    Attributes:
        until: The time of the last one, in Unix seconds.
        rewards: How many rewards there are.
        mean_reward: Their mean.
        drifts: How often the rewards suddenly became lower.
    """

    NAME = "bandit_point"
    FIELDS = ("until", "rewards", "mean_reward", "drifts")
    TYPE = TTuple(TFloat(), TInt(False, 8), TFloat(), TInt(False, 8))

    def __init__(self, until: float, rewards: int, mean_reward: float, drifts: int) -> None:
        self.until = until
        self.rewards = rewards
        self.mean_reward = mean_reward
        self.drifts = drifts


BanditPointLike = Union[BanditPoint, Tuple[_hints.Number, _hints.Integer, _hints.Number, _hints.Integer], Mapping[str, Any]]


class BanditEvaluation(Struct):
    """The rewards since the server started.

    Attributes:
        rewards: How many rewards there are.
        mean_reward: Their mean.
        last_500: The same for the last 500 rewards.
        last_5000: The same for the last 5,000 rewards.
        curve: The whole time in up to 240 points.
        drifts: How often the rewards suddenly became lower.
        baselines: The rewards of the bandit's own choices, of logged ones and of random choice; only with the method adaptive. Otherwise None.
    """

    NAME = "bandit_evaluation"
    FIELDS = ("rewards", "mean_reward", "last_500", "last_5000", "curve", "drifts")
    TYPE = TTuple(TInt(False, 8), TFloat(), TUserDef(BanditWindow), TUserDef(BanditWindow), TList(TUserDef(BanditPoint)), TInt(False, 8))
    _OPTIONAL = [("baselines", TMap(TString(), TFloat()))]

    baselines: Union[Dict[str, float], None] = None

    def __init__(self, rewards: int, mean_reward: float, last_500: BanditWindow, last_5000: BanditWindow, curve: List[BanditPoint], drifts: int) -> None:
        self.rewards = rewards
        self.mean_reward = mean_reward
        self.last_500 = last_500
        self.last_5000 = last_5000
        self.curve = curve
        self.drifts = drifts


BanditEvaluationLike = Union[BanditEvaluation, Tuple[_hints.Integer, _hints.Number, BanditWindowLike, BanditWindowLike, Many[BanditPointLike], _hints.Integer], Mapping[str, Any]]


class ArmInfo(Struct):
    """What is known about an arm.

    Attributes:
        trial_count: How often the arm was tried.
        weight: The sum of its rewards, or its weight with the method exp3.
    """

    NAME = "arm_info"
    FIELDS = ("trial_count", "weight")
    TYPE = TTuple(TInt(True, 4), TFloat())

    def __init__(self, trial_count: int, weight: float) -> None:
        self.trial_count = trial_count
        self.weight = weight


ArmInfoLike = Union[ArmInfo, Tuple[_hints.Integer, _hints.Number], Mapping[str, Any]]


class ArmTotal(Struct):
    """What all players together know about an arm.

    Attributes:
        trials: How often the arm was tried.
        weight: The sum of its rewards, or of its weights with the method exp3.
    """

    NAME = "arm_total"
    FIELDS = ("trials", "weight")
    TYPE = TTuple(TInt(False, 8), TFloat())

    def __init__(self, trials: int, weight: float) -> None:
        self.trials = trials
        self.weight = weight


ArmTotalLike = Union[ArmTotal, Tuple[_hints.Integer, _hints.Number], Mapping[str, Any]]
