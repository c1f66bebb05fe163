# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service regression."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Regression(jubatus.common.ClientBase):
    """Predicts numbers from data, having learned from examples."""

    SERVICE = "regression"

    def train(self, train_data: Many[ScoredDatumLike]) -> int:
        """Learns from data whose values are known.

        Args:
            train_data: The examples.

        Returns:
            How many examples were learned.
        """
        return self.jubatus_client.call(
            "train", [train_data], TInt(True, 4), [TList(TUserDef(ScoredDatum))])

    def estimate(self, estimate_data: _hints.Rows) -> List[float]:
        """Predicts the value of each datum.

        Args:
            estimate_data: The data.

        Returns:
            The predicted values, in order.
        """
        return self.jubatus_client.call(
            "estimate", [estimate_data], TList(TFloat()), [TList(TDatum())])

    def estimate_quantiles(self, data: _hints.Rows, levels: Many[_hints.Number]) -> List[List[float]]:
        """Predicts quantiles of the value of each datum, from the errors of recent predictions.

        Args:
            data: The data.
            levels: Up to 100 numbers between 0 and 1, such as 0.05 and 0.95.

        Returns:
            For each datum and level, the number that the value stays below with that probability.
        """
        return self.jubatus_client.call(
            "estimate_quantiles", [data, levels], TList(TList(TFloat())), [TList(TDatum()), TList(TFloat())])

    def predict(self, data: _hints.Row) -> ValuePrediction:
        """Predicts a value that will be known later, and keeps the datum for the method label.

        Args:
            data: The datum.

        Returns:
            The predicted value and its id.
        """
        return self.jubatus_client.call(
            "predict", [data, True, True], TUserDef(ValuePrediction), [TDatum(), TBool(), TBool()])

    def label(self, id: _hints.Name, label: _hints.Number) -> float:
        """Sets the right value of a datum given to predict: scores the prediction, then learns.

        Args:
            id: The id that predict returned, which is valid once, by default for an hour.
            label: The right value.

        Returns:
            The right value minus the predicted one.
        """
        return self.jubatus_client.call(
            "label", [id, label], TFloat(), [TString(), TFloat()])

    def explain(self, data: _hints.Row) -> ValueExplanation:
        """Returns what a predicted value consists of.

        Args:
            data: The datum.

        Returns:
            The value and its parts.
        """
        return self.jubatus_client.call(
            "explain", [data], TUserDef(ValueExplanation), [TDatum()])

    def get_evaluation(self) -> RegressionEvaluation:
        """Returns how good the predictions were: the examples of a call are predicted before any is learned.

        Returns:
            How good the answers were.
        """
        return self.jubatus_client.call(
            "get_evaluation", [True], TUserDef(RegressionEvaluation), [TBool()])

    def get_columns(self) -> List[Column]:
        """Returns what the keys of the data mean to the model; needs edition 2 or later.

        Returns:
            The columns in the order of their keys.
        """
        return self.jubatus_client.call(
            "get_columns", [True, True], TList(TUserDef(Column)), [TBool(), TBool()])

    def get_example(self) -> Datum:
        """Returns the approximate median of each column of numbers, to show what usual data look like.

        Returns:
            The medians; empty in edition 1, and if the model does not standardize numbers.
        """
        return self.jubatus_client.call(
            "get_example", [], TDatum(), [])

    def clear(self) -> bool:
        """Deletes everything learned.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])
