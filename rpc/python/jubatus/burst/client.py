# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service burst."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Burst(jubatus.common.ClientBase):
    """Watches a stream of documents for keywords that suddenly become frequent."""

    SERVICE = "burst"

    def add_documents(self, data: Many[DocumentLike]) -> int:
        """Adds documents to the stream.

        Args:
            data: The documents.

        Returns:
            How many documents were counted.
        """
        return self.jubatus_client.call(
            "add_documents", [data], TInt(True, 4), [TList(TUserDef(Document))])

    def get_result(self, keyword: _hints.Name) -> Window:
        """Returns the newest window of a keyword.

        Args:
            keyword: The keyword.

        Returns:
            The window; its start is -1 if there is none.
        """
        return self.jubatus_client.call(
            "get_result", [keyword], TUserDef(Window), [TString()])

    def get_result_at(self, keyword: _hints.Name, pos: _hints.Number) -> Window:
        """Returns the newest window of a keyword that covers a position.

        Args:
            keyword: The keyword.
            pos: A position that the window covers.

        Returns:
            The window; its start is -1 if there is none.
        """
        return self.jubatus_client.call(
            "get_result_at", [keyword, pos], TUserDef(Window), [TString(), TFloat()])

    def get_all_bursted_results(self) -> Dict[str, Window]:
        """Returns the newest windows of all keywords that are bursting now.

        Returns:
            The window of each bursting keyword.
        """
        return self.jubatus_client.call(
            "get_all_bursted_results", [], TMap(TString(), TUserDef(Window)), [])

    def get_all_bursted_results_at(self, pos: _hints.Number) -> Dict[str, Window]:
        """Returns the windows of all keywords that were bursting at a position.

        Args:
            pos: A position that the window covers.

        Returns:
            The window of each bursting keyword.
        """
        return self.jubatus_client.call(
            "get_all_bursted_results_at", [pos], TMap(TString(), TUserDef(Window)), [TFloat()])

    def get_all_keywords(self) -> List[KeywordWithParams]:
        """Returns all keywords and their parameters.

        Returns:
            The keywords.
        """
        return self.jubatus_client.call(
            "get_all_keywords", [], TList(TUserDef(KeywordWithParams)), [])

    def add_keyword(self, keyword: KeywordWithParamsLike) -> bool:
        """Adds a keyword to watch.

        Args:
            keyword: The keyword and its parameters.

        Returns:
            Whether the keyword is new; a known one keeps its parameters.
        """
        return self.jubatus_client.call(
            "add_keyword", [keyword], TBool(), [TUserDef(KeywordWithParams)])

    def remove_keyword(self, keyword: _hints.Name) -> bool:
        """Stops watching a keyword and deletes its windows.

        Args:
            keyword: The keyword.

        Returns:
            Whether the keyword was watched.
        """
        return self.jubatus_client.call(
            "remove_keyword", [keyword], TBool(), [TString()])

    def remove_all_keywords(self) -> bool:
        """Stops watching all keywords and deletes their windows.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "remove_all_keywords", [], TBool(), [])

    def clear(self) -> bool:
        """Deletes all keywords and windows.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])
