# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service graph."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Graph(jubatus.common.ClientBase):
    """Stores a graph, ranks its nodes by centrality and finds shortest paths."""

    SERVICE = "graph"

    def create_node(self) -> str:
        """Adds a node without properties.

        Returns:
            The new node's id.
        """
        return self.jubatus_client.call(
            "create_node", [], TString(), [])

    def remove_node(self, node_id: _hints.Name) -> bool:
        """Deletes a node, which must not have edges.

        Args:
            node_id: The node's id.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "remove_node", [node_id], TBool(), [TString()])

    def update_node(self, node_id: _hints.Name, property: Mapping[Any, _hints.Name]) -> bool:
        """Replaces the properties of a node; from edition 2 on, it also creates the node.

        Args:
            node_id: The node's id.
            property: The new properties.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "update_node", [node_id, property], TBool(), [TString(), TMap(TString(), TString())])

    def create_edge(self, node_id: _hints.Name, e: EdgeLike) -> int:
        """Adds an edge between two nodes; from edition 2 on, it also creates them.

        Args:
            node_id: The id of the node where the edge begins.
            e: The edge.

        Returns:
            The new edge's id.
        """
        return self.jubatus_client.call(
            "create_edge", [node_id, e], TInt(False, 8), [TString(), TUserDef(Edge)])

    def update_edge(self, node_id: _hints.Name, edge_id: _hints.Integer, e: EdgeLike) -> bool:
        """Replaces the properties of an edge.

        Args:
            node_id: The id of the node where the edge begins.
            edge_id: The edge's id.
            e: The edge.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "update_edge", [node_id, edge_id, e], TBool(), [TString(), TInt(False, 8), TUserDef(Edge)])

    def remove_edge(self, node_id: _hints.Name, edge_id: _hints.Integer) -> bool:
        """Deletes an edge.

        Args:
            node_id: The id of the node where the edge begins.
            edge_id: The edge's id.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "remove_edge", [node_id, edge_id], TBool(), [TString(), TInt(False, 8)])

    def get_centrality(self, node_id: _hints.Name, centrality_type: _hints.Integer, query: PresetQueryLike) -> float:
        """Returns how central a node is.

        Args:
            node_id: The node's id.
            centrality_type: The kind of centrality: 0, PageRank.
            query: The part of the graph to analyze.

        Returns:
            The node's centrality; the average over all nodes is 1.
        """
        return self.jubatus_client.call(
            "get_centrality", [node_id, centrality_type, query], TFloat(), [TString(), TInt(True, 4), TUserDef(PresetQuery)])

    def add_centrality_query(self, query: PresetQueryLike) -> bool:
        """Adds a part of the graph in which get_centrality can rank nodes; only edition 1 needs that.

        Args:
            query: The part of the graph to analyze.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "add_centrality_query", [query], TBool(), [TUserDef(PresetQuery)])

    def add_shortest_path_query(self, query: PresetQueryLike) -> bool:
        """Adds a part of the graph in which get_shortest_path can find paths; only edition 1 needs that.

        Args:
            query: The part of the graph to analyze.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "add_shortest_path_query", [query], TBool(), [TUserDef(PresetQuery)])

    def remove_centrality_query(self, query: PresetQueryLike) -> bool:
        """Removes a part of the graph added by add_centrality_query.

        Args:
            query: The part of the graph to analyze.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "remove_centrality_query", [query], TBool(), [TUserDef(PresetQuery)])

    def remove_shortest_path_query(self, query: PresetQueryLike) -> bool:
        """Removes a part of the graph added by add_shortest_path_query.

        Args:
            query: The part of the graph to analyze.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "remove_shortest_path_query", [query], TBool(), [TUserDef(PresetQuery)])

    def get_shortest_path(self, query: ShortestPathQueryLike) -> List[str]:
        """Returns a shortest path from one node to another; in edition 1, only a short one.

        Args:
            query: The path to find.

        Returns:
            The ids of the nodes on the path, empty if there is none.
        """
        return self.jubatus_client.call(
            "get_shortest_path", [query], TList(TString()), [TUserDef(ShortestPathQuery)])

    def update_index(self) -> bool:
        """Updates centralities and paths after the graph has changed; only edition 1 needs that.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "update_index", [], TBool(), [])

    def clear(self) -> bool:
        """Deletes all nodes, edges and queries.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])

    def get_node(self, node_id: _hints.Name) -> Node:
        """Returns a node.

        Args:
            node_id: The node's id.

        Returns:
            The node.
        """
        return self.jubatus_client.call(
            "get_node", [node_id], TUserDef(Node), [TString()])

    def get_edge(self, node_id: _hints.Name, edge_id: _hints.Integer) -> Edge:
        """Returns an edge.

        Args:
            node_id: The id of the node where the edge begins.
            edge_id: The edge's id.

        Returns:
            The edge.
        """
        return self.jubatus_client.call(
            "get_edge", [node_id, edge_id], TUserDef(Edge), [TString(), TInt(False, 8)])
