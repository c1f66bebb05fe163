# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service classifier."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Classifier(jubatus.common.ClientBase):
    """Assigns labels to data, having learned from labeled examples."""

    SERVICE = "classifier"

    def train(self, data: Many[LabeledDatumLike]) -> int:
        """Learns from labeled data.

        Args:
            data: The examples.

        Returns:
            How many examples were learned.
        """
        return self.jubatus_client.call(
            "train", [data], TInt(True, 4), [TList(TUserDef(LabeledDatum))])

    def classify(self, data: _hints.Rows) -> List[List[EstimateResult]]:
        """Returns the score of every label for each datum.

        Args:
            data: The data to classify.

        Returns:
            For each datum, the labels and their scores.
        """
        return self.jubatus_client.call(
            "classify", [data], TList(TList(TUserDef(EstimateResult))), [TList(TDatum())])

    def predict(self, data: _hints.Row) -> LabelPrediction:
        """Classifies a datum whose label will be known later, and keeps it for the method label.

        Args:
            data: The datum to classify.

        Returns:
            The answer and its id.
        """
        return self.jubatus_client.call(
            "predict", [data, True, True], TUserDef(LabelPrediction), [TDatum(), TBool(), TBool()])

    def label(self, id: _hints.Name, label: _hints.Name) -> bool:
        """Sets the right label of a datum given to predict: scores the answer, then learns.

        Args:
            id: The id that predict returned, which is valid once, by default for an hour.
            label: The right label.

        Returns:
            Whether the answer was right.
        """
        return self.jubatus_client.call(
            "label", [id, label], TBool(), [TString(), TString()])

    def explain(self, data: _hints.Row) -> List[LabelExplanation]:
        """Returns what speaks for and against each label.

        Args:
            data: The datum to classify.

        Returns:
            The labels, the best first.
        """
        return self.jubatus_client.call(
            "explain", [data], TList(TUserDef(LabelExplanation)), [TDatum()])

    def get_evaluation(self) -> ClassifierEvaluation:
        """Returns how good the answers were: the examples of a call are classified before any is learned.

        Returns:
            How good the answers were.
        """
        return self.jubatus_client.call(
            "get_evaluation", [True, True], TUserDef(ClassifierEvaluation), [TBool(), TBool()])

    def get_thresholds(self, label: _hints.Name) -> List[Threshold]:
        """Returns how good it would have been to choose a label from each probability on.

        Args:
            label: The label.

        Returns:
            The thresholds in ascending order; none if no recent example has the label.
        """
        return self.jubatus_client.call(
            "get_thresholds", [label], TList(TUserDef(Threshold)), [TString()])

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

    def get_labels(self) -> Dict[str, int]:
        """Returns all labels and how often each was trained.

        Returns:
            The number of examples of each label.
        """
        return self.jubatus_client.call(
            "get_labels", [], TMap(TString(), TInt(False, 8)), [])

    def set_label(self, new_label: _hints.Name) -> bool:
        """Adds a label without an example.

        Args:
            new_label: The label.

        Returns:
            Whether the label is new.
        """
        return self.jubatus_client.call(
            "set_label", [new_label], TBool(), [TString()])

    def clear(self) -> bool:
        """Deletes all labels and everything learned.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])

    def delete_label(self, target_label: _hints.Name) -> bool:
        """Deletes a label and what was learned about it.

        Args:
            target_label: The label.

        Returns:
            Whether there was such a label.
        """
        return self.jubatus_client.call(
            "delete_label", [target_label], TBool(), [TString()])
