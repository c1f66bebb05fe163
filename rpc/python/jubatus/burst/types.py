# Code generated from the service tables by go generate. DO NOT EDIT.
"""The structs that the service takes and returns."""

from typing import Any, Dict, List, Mapping, Tuple, Union

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *


class KeywordWithParams(Struct):
    """A keyword to watch, and when it counts as bursting.

    Attributes:
        keyword: The keyword.
        scaling_param: How many times more frequent the keyword is in a burst, above 1.
        gamma: The cost of entering a burst, above 0: the larger, the fewer bursts.
    """

    NAME = "keyword_with_params"
    FIELDS = ("keyword", "scaling_param", "gamma")
    TYPE = TTuple(TString(), TFloat(), TFloat())

    def __init__(self, keyword: str, scaling_param: float, gamma: float) -> None:
        self.keyword = keyword
        self.scaling_param = scaling_param
        self.gamma = gamma


KeywordWithParamsLike = Union[KeywordWithParams, Tuple[_hints.Name, _hints.Number, _hints.Number], Mapping[str, Any]]


class Batch(Struct):
    """The documents of one interval.

    Attributes:
        all_data_count: How many documents there are.
        relevant_data_count: How many of them contain the keyword.
        burst_weight: How strong the burst is; 0 if there is none.
    """

    NAME = "batch"
    FIELDS = ("all_data_count", "relevant_data_count", "burst_weight")
    TYPE = TTuple(TInt(True, 4), TInt(True, 4), TFloat())

    def __init__(self, all_data_count: int, relevant_data_count: int, burst_weight: float) -> None:
        self.all_data_count = all_data_count
        self.relevant_data_count = relevant_data_count
        self.burst_weight = burst_weight


BatchLike = Union[Batch, Tuple[_hints.Integer, _hints.Integer, _hints.Number], Mapping[str, Any]]


class Window(Struct):
    """Successive batches of documents.

    Attributes:
        start_pos: The position where the first batch begins, or -1 if there is no window.
        batches: The batches in order.
    """

    NAME = "window"
    FIELDS = ("start_pos", "batches")
    TYPE = TTuple(TFloat(), TList(TUserDef(Batch)))

    def __init__(self, start_pos: float, batches: List[Batch]) -> None:
        self.start_pos = start_pos
        self.batches = batches


WindowLike = Union[Window, Tuple[_hints.Number, Many[BatchLike]], Mapping[str, Any]]


class Document(Struct):
    """A text at a position in the stream.

    Attributes:
        pos: The document's position, such as its time.
        text: The document's text.
    """

    NAME = "document"
    FIELDS = ("pos", "text")
    TYPE = TTuple(TFloat(), TString())

    def __init__(self, pos: float, text: str) -> None:
        self.pos = pos
        self.text = text


DocumentLike = Union[Document, Tuple[_hints.Number, _hints.Name], Mapping[str, Any]]
