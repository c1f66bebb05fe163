# Code generated from the service tables by go generate. DO NOT EDIT.
"""The structs that the service takes and returns."""

from typing import Any, Dict, List, Mapping, Tuple, Union

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *


class Node(Struct):
    """A node of a graph.

    Attributes:
        property: The node's properties.
        in_edges: The ids of the edges that end here.
        out_edges: The ids of the edges that begin here.
    """

    NAME = "node"
    FIELDS = ("property", "in_edges", "out_edges")
    TYPE = TTuple(TMap(TString(), TString()), TList(TInt(False, 8)), TList(TInt(False, 8)))

    def __init__(self, property: Dict[str, str], in_edges: List[int], out_edges: List[int]) -> None:
        self.property = property
        self.in_edges = in_edges
        self.out_edges = out_edges


NodeLike = Union[Node, Tuple[Mapping[Any, _hints.Name], Many[_hints.Integer], Many[_hints.Integer]], Mapping[str, Any]]


class Edge(Struct):
    """A directed edge of a graph.

    Attributes:
        property: The edge's properties.
        source: The id of the node where the edge begins.
        target: The id of the node where the edge ends.
    """

    NAME = "edge"
    FIELDS = ("property", "source", "target")
    TYPE = TTuple(TMap(TString(), TString()), TString(), TString())

    def __init__(self, property: Dict[str, str], source: str, target: str) -> None:
        self.property = property
        self.source = source
        self.target = target


EdgeLike = Union[Edge, Tuple[Mapping[Any, _hints.Name], _hints.Name, _hints.Name], Mapping[str, Any]]


class Query(Struct):
    """A property that nodes or edges must have.

    Attributes:
        from_id: The property's key.
        to_id: The property's value.
    """

    NAME = "query"
    FIELDS = ("from_id", "to_id")
    TYPE = TTuple(TString(), TString())

    def __init__(self, from_id: str, to_id: str) -> None:
        self.from_id = from_id
        self.to_id = to_id


QueryLike = Union[Query, Tuple[_hints.Name, _hints.Name], Mapping[str, Any]]


class PresetQuery(Struct):
    """The part of a graph that an analysis covers; without conditions, all of it.

    Attributes:
        edge_query: The properties that edges must have.
        node_query: The properties that nodes must have.
    """

    NAME = "preset_query"
    FIELDS = ("edge_query", "node_query")
    TYPE = TTuple(TList(TUserDef(Query)), TList(TUserDef(Query)))

    def __init__(self, edge_query: List[Query], node_query: List[Query]) -> None:
        self.edge_query = edge_query
        self.node_query = node_query


PresetQueryLike = Union[PresetQuery, Tuple[Many[QueryLike], Many[QueryLike]], Mapping[str, Any]]


class ShortestPathQuery(Struct):
    """The two ends of a path to find.

    Attributes:
        source: The id of the node where the path begins.
        target: The id of the node where the path ends.
        max_hop: The largest number of edges on the path, or 0 for any; in edition 1, the largest number of nodes.
        query: The part of the graph to search; in edition 1, it must have been added before.
    """

    NAME = "shortest_path_query"
    FIELDS = ("source", "target", "max_hop", "query")
    TYPE = TTuple(TString(), TString(), TInt(False, 4), TUserDef(PresetQuery))

    def __init__(self, source: str, target: str, max_hop: int, query: PresetQuery) -> None:
        self.source = source
        self.target = target
        self.max_hop = max_hop
        self.query = query


ShortestPathQueryLike = Union[ShortestPathQuery, Tuple[_hints.Name, _hints.Name, _hints.Integer, PresetQueryLike], Mapping[str, Any]]
