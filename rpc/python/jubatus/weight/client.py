# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service weight."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Weight(jubatus.common.ClientBase):
    """Returns the features that the converter extracts from data, and their weights."""

    SERVICE = "weight"

    def update(self, d: _hints.Row) -> List[Feature]:
        """Counts a datum as a document and returns its features.

        Args:
            d: The datum.

        Returns:
            The features in order of their names; those of weight 0 are left out.
        """
        return self.jubatus_client.call(
            "update", [d], TList(TUserDef(Feature)), [TDatum()])

    def calc_weight(self, d: _hints.Row) -> List[Feature]:
        """Returns the features of a datum without counting it.

        Args:
            d: The datum.

        Returns:
            The features in order of their names; those of weight 0 are left out.
        """
        return self.jubatus_client.call(
            "calc_weight", [d], TList(TUserDef(Feature)), [TDatum()])

    def get_columns(self) -> List[Column]:
        """Returns what the keys of the data mean to the model; needs edition 2 or later.

        Returns:
            The columns in the order of their keys.
        """
        return self.jubatus_client.call(
            "get_columns", [True, True], TList(TUserDef(Column)), [TBool(), TBool()])

    def clear(self) -> bool:
        """Deletes all counts of documents.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])
