# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service nearest_neighbor."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class NearestNeighbor(jubatus.common.ClientBase):
    """Finds the rows most similar to a datum, in little memory."""

    SERVICE = "nearest_neighbor"

    def clear(self) -> bool:
        """Deletes all rows.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])

    def set_row(self, id: _hints.Name, d: _hints.Row) -> bool:
        """Adds or replaces a row.

        Args:
            id: The row's id.
            d: The row's data.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "set_row", [id, d], TBool(), [TString(), TDatum()])

    def clear_row(self, id: _hints.Name) -> bool:
        """Deletes a row; needs the method euclid or cosine.

        Args:
            id: The row's id.

        Returns:
            Whether there was such a row.
        """
        return self.jubatus_client.call(
            "clear_row", [id], TBool(), [TString()])

    def neighbor_row_from_id(self, id: _hints.Name, size: _hints.Integer) -> List[IdWithScore]:
        """Returns the rows nearest to a row, with distances.

        Args:
            id: The row's id.
            size: The largest number of rows to return.

        Returns:
            The rows and their distances, the nearest first.
        """
        return self.jubatus_client.call(
            "neighbor_row_from_id", [id, size], TList(TUserDef(IdWithScore)), [TString(), TInt(False, 4)])

    def neighbor_row_from_datum(self, query: _hints.Row, size: _hints.Integer) -> List[IdWithScore]:
        """Returns the rows nearest to a datum, with distances.

        Args:
            query: The datum to compare rows with.
            size: The largest number of rows to return.

        Returns:
            The rows and their distances, the nearest first.
        """
        return self.jubatus_client.call(
            "neighbor_row_from_datum", [query, size], TList(TUserDef(IdWithScore)), [TDatum(), TInt(False, 4)])

    def similar_row_from_id(self, id: _hints.Name, ret_num: _hints.Integer) -> List[IdWithScore]:
        """Returns the rows most similar to a row.

        Args:
            id: The row's id.
            ret_num: The largest number of rows to return.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_id", [id, ret_num], TList(TUserDef(IdWithScore)), [TString(), TInt(False, 4)])

    def similar_row_from_datum(self, query: _hints.Row, ret_num: _hints.Integer) -> List[IdWithScore]:
        """Returns the rows most similar to a datum.

        Args:
            query: The datum to compare rows with.
            ret_num: The largest number of rows to return.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_datum", [query, ret_num], TList(TUserDef(IdWithScore)), [TDatum(), TInt(False, 4)])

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
