# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service anomaly."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Anomaly(jubatus.common.ClientBase):
    """Detects outliers: data that are unlike all others."""

    SERVICE = "anomaly"

    def clear_row(self, id: _hints.Name) -> bool:
        """Deletes a row.

        Args:
            id: The row's id.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear_row", [id], TBool(), [TString()])

    def add(self, row: _hints.Row) -> IdWithScore:
        """Adds a row under a new id and returns its outlier score.

        Args:
            row: The row's data.

        Returns:
            The new id and the row's outlier score.
        """
        return self.jubatus_client.call(
            "add", [row], TUserDef(IdWithScore), [TDatum()])

    def add_bulk(self, data: _hints.Rows) -> List[str]:
        """Adds rows under new ids, without returning their scores.

        Args:
            data: The rows' data.

        Returns:
            The new ids, in order; a row that could not be added has none.
        """
        return self.jubatus_client.call(
            "add_bulk", [data], TList(TString()), [TList(TDatum())])

    def update(self, id: _hints.Name, row: _hints.Row) -> float:
        """Replaces the given values of a row and returns its outlier score.

        Args:
            id: The row's id.
            row: The row's data.

        Returns:
            The row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and light_lof have about 1.
        """
        return self.jubatus_client.call(
            "update", [id, row], TFloat(), [TString(), TDatum()])

    def overwrite(self, id: _hints.Name, row: _hints.Row) -> float:
        """Replaces a whole row and returns its outlier score.

        Args:
            id: The row's id.
            row: The row's data.

        Returns:
            The row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and light_lof have about 1.
        """
        return self.jubatus_client.call(
            "overwrite", [id, row], TFloat(), [TString(), TDatum()])

    def clear(self) -> bool:
        """Deletes all rows.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])

    def calc_score(self, row: _hints.Row) -> float:
        """Returns the outlier score of a datum without adding it.

        Args:
            row: The datum.

        Returns:
            The row's outlier score: the larger, the more unusual; anomalies of tails begin at 3, and usual rows of lof and light_lof have about 1.
        """
        return self.jubatus_client.call(
            "calc_score", [row], TFloat(), [TDatum()])

    def explain(self, row: _hints.Row) -> OutlierExplanation:
        """Returns the outlier score of a datum and the reasons for it, without adding it.

        Args:
            row: The datum.

        Returns:
            The score and its reasons.
        """
        return self.jubatus_client.call(
            "explain", [row], TUserDef(OutlierExplanation), [TDatum()])

    def get_anomalies(self) -> Dict[str, Outlier]:
        """Returns the latest rows that had the score of an anomaly when they were learned.

        Returns:
            Up to 50 rows of each server, by their ids.
        """
        return self.jubatus_client.call(
            "get_anomalies", [True], TMap(TString(), TUserDef(Outlier)), [TBool()])

    def get_example(self) -> Datum:
        """Returns the latest learned datum with a score below 1, to show what usual data look like.

        Returns:
            The datum without its ignored values; empty except with tails of edition 3.
        """
        return self.jubatus_client.call(
            "get_example", [], TDatum(), [])

    def get_all_rows(self) -> List[str]:
        """Returns the ids of all rows.

        Returns:
            The ids.
        """
        return self.jubatus_client.call(
            "get_all_rows", [], TList(TString()), [])

    def get_columns(self) -> List[Column]:
        """Returns what the keys of the data mean to the model; needs edition 2 or later.

        Returns:
            The columns in the order of their keys.
        """
        return self.jubatus_client.call(
            "get_columns", [True, True], TList(TUserDef(Column)), [TBool(), TBool()])
