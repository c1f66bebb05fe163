# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service recommender."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Recommender(jubatus.common.ClientBase):
    """Recommends items to users, finds similar rows and fills in the values that a row lacks."""

    SERVICE = "recommender"

    def clear_row(self, id: _hints.Name) -> bool:
        """Deletes a row.

        Args:
            id: The row's id.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear_row", [id], TBool(), [TString()])

    def update_row(self, id: _hints.Name, row: _hints.Row) -> bool:
        """Adds a row, or replaces the given values of one.

        Args:
            id: The row's id.
            row: The row's data.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "update_row", [id, row], TBool(), [TString(), TDatum()])

    def clear(self) -> bool:
        """Deletes all rows.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])

    def recommend_from_id(self, id: _hints.Name, size: _hints.Integer) -> List[IdWithScore]:
        """Returns the items that a user is most likely to take next; needs the method items.

        Args:
            id: The id of the user's row; an unknown user gets the items that are popular now.
            size: The largest number of items to return.

        Returns:
            The items and their scores, the best first; 0 for those that are only popular.
        """
        return self.jubatus_client.call(
            "recommend_from_id", [id, size], TList(TUserDef(IdWithScore)), [TString(), TInt(False, 4)])

    def recommend_from_id_among(self, id: _hints.Name, size: _hints.Integer, items: Many[_hints.Name]) -> List[IdWithScore]:
        """Returns the best of some items, like recommend_from_id.

        Args:
            id: The id of the user's row; an unknown user gets the items that are popular now.
            size: The largest number of items to return.
            items: The items that may be returned, such as those in stock.

        Returns:
            The items and their scores, the best first; 0 for those that are only popular.
        """
        return self.jubatus_client.call(
            "recommend_from_id_among", [id, size, items], TList(TUserDef(IdWithScore)), [TString(), TInt(False, 4), TList(TString())])

    def recommend_from_id_except(self, id: _hints.Name, size: _hints.Integer, items: Many[_hints.Name]) -> List[IdWithScore]:
        """Returns the best items except for some, like recommend_from_id.

        Args:
            id: The id of the user's row; an unknown user gets the items that are popular now.
            size: The largest number of items to return.
            items: The items that must not be returned.

        Returns:
            The items and their scores, the best first; 0 for those that are only popular.
        """
        return self.jubatus_client.call(
            "recommend_from_id_except", [id, size, items], TList(TUserDef(IdWithScore)), [TString(), TInt(False, 4), TList(TString())])

    def recommend_from_datum(self, row: _hints.Row, size: _hints.Integer) -> List[IdWithScore]:
        """Returns the best further items for a user with some items; needs the method items.

        Args:
            row: The user's items.
            size: The largest number of items to return.

        Returns:
            The items and their scores, the best first; 0 for those that are only popular.
        """
        return self.jubatus_client.call(
            "recommend_from_datum", [row, size], TList(TUserDef(IdWithScore)), [TDatum(), TInt(False, 4)])

    def recommend_from_datum_among(self, row: _hints.Row, size: _hints.Integer, items: Many[_hints.Name]) -> List[IdWithScore]:
        """Returns the best of some items, like recommend_from_datum.

        Args:
            row: The user's items.
            size: The largest number of items to return.
            items: The items that may be returned, such as those in stock.

        Returns:
            The items and their scores, the best first; 0 for those that are only popular.
        """
        return self.jubatus_client.call(
            "recommend_from_datum_among", [row, size, items], TList(TUserDef(IdWithScore)), [TDatum(), TInt(False, 4), TList(TString())])

    def recommend_from_datum_except(self, row: _hints.Row, size: _hints.Integer, items: Many[_hints.Name]) -> List[IdWithScore]:
        """Returns the best items except for some, like recommend_from_datum.

        Args:
            row: The user's items.
            size: The largest number of items to return.
            items: The items that must not be returned.

        Returns:
            The items and their scores, the best first; 0 for those that are only popular.
        """
        return self.jubatus_client.call(
            "recommend_from_datum_except", [row, size, items], TList(TUserDef(IdWithScore)), [TDatum(), TInt(False, 4), TList(TString())])

    def delete_item(self, item: _hints.Name) -> bool:
        """Removes an item from all users; needs the method items.

        Args:
            item: The item's name.

        Returns:
            Whether any user had it.
        """
        return self.jubatus_client.call(
            "delete_item", [item], TBool(), [TString()])

    def complete_row_from_id(self, id: _hints.Name) -> Datum:
        """Returns a row with the values it lacks filled in from similar rows.

        Args:
            id: The row's id.

        Returns:
            The completed data.
        """
        return self.jubatus_client.call(
            "complete_row_from_id", [id], TDatum(), [TString()])

    def complete_row_from_datum(self, row: _hints.Row) -> Datum:
        """Returns a datum with the values it lacks filled in from similar rows.

        Args:
            row: The datum.

        Returns:
            The completed data.
        """
        return self.jubatus_client.call(
            "complete_row_from_datum", [row], TDatum(), [TDatum()])

    def similar_row_from_id(self, id: _hints.Name, size: _hints.Integer) -> List[IdWithScore]:
        """Returns the rows most similar to a row.

        Args:
            id: The row's id.
            size: The largest number of rows to return.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_id", [id, size], TList(TUserDef(IdWithScore)), [TString(), TInt(False, 4)])

    def similar_row_from_id_and_score(self, id: _hints.Name, score: _hints.Number) -> List[IdWithScore]:
        """Returns all rows that are at least so similar to a row.

        Args:
            id: The row's id.
            score: The lowest similarity to return.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_id_and_score", [id, score], TList(TUserDef(IdWithScore)), [TString(), TFloat()])

    def similar_row_from_id_and_rate(self, id: _hints.Name, rate: _hints.Number) -> List[IdWithScore]:
        """Returns a share of all rows, those most similar to a row.

        Args:
            id: The row's id.
            rate: The share of all rows to return, above 0 and at most 1.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_id_and_rate", [id, rate], TList(TUserDef(IdWithScore)), [TString(), TFloat()])

    def similar_row_from_datum(self, row: _hints.Row, size: _hints.Integer) -> List[IdWithScore]:
        """Returns the rows most similar to a datum.

        Args:
            row: The datum to compare rows with.
            size: The largest number of rows to return.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_datum", [row, size], TList(TUserDef(IdWithScore)), [TDatum(), TInt(False, 4)])

    def similar_row_from_datum_and_score(self, row: _hints.Row, score: _hints.Number) -> List[IdWithScore]:
        """Returns all rows that are at least so similar to a datum.

        Args:
            row: The datum to compare rows with.
            score: The lowest similarity to return.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_datum_and_score", [row, score], TList(TUserDef(IdWithScore)), [TDatum(), TFloat()])

    def similar_row_from_datum_and_rate(self, row: _hints.Row, rate: _hints.Number) -> List[IdWithScore]:
        """Returns a share of all rows, those most similar to a datum.

        Args:
            row: The datum to compare rows with.
            rate: The share of all rows to return, above 0 and at most 1.

        Returns:
            The rows and their similarities, the most similar first.
        """
        return self.jubatus_client.call(
            "similar_row_from_datum_and_rate", [row, rate], TList(TUserDef(IdWithScore)), [TDatum(), TFloat()])

    def decode_row(self, id: _hints.Name) -> Datum:
        """Returns the data of a row.

        Args:
            id: The row's id.

        Returns:
            The row's data.
        """
        return self.jubatus_client.call(
            "decode_row", [id], TDatum(), [TString()])

    def get_all_rows(self) -> List[str]:
        """Returns the ids of all rows.

        Returns:
            The ids.
        """
        return self.jubatus_client.call(
            "get_all_rows", [], TList(TString()), [])

    def calc_similarity(self, lhs: _hints.Row, rhs: _hints.Row) -> float:
        """Returns the similarity of two data.

        Args:
            lhs: One datum.
            rhs: The other datum.

        Returns:
            The cosine of the angle between them, 0 if one is empty.
        """
        return self.jubatus_client.call(
            "calc_similarity", [lhs, rhs], TFloat(), [TDatum(), TDatum()])

    def calc_l2norm(self, row: _hints.Row) -> float:
        """Returns the norm of a datum.

        Args:
            row: The datum.

        Returns:
            The Euclidean norm of its features.
        """
        return self.jubatus_client.call(
            "calc_l2norm", [row], TFloat(), [TDatum()])

    def get_columns(self) -> List[Column]:
        """Returns what the keys of the data mean to the model; needs edition 2 or later.

        Returns:
            The columns in the order of their keys.
        """
        return self.jubatus_client.call(
            "get_columns", [True, True], TList(TUserDef(Column)), [TBool(), TBool()])

    def get_evaluation(self) -> RecommenderEvaluation:
        """Returns how well a sample of the updates was predicted before it was learned; needs the method items.

        Returns:
            How good the answers were.
        """
        return self.jubatus_client.call(
            "get_evaluation", [], TUserDef(RecommenderEvaluation), [])
