# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service clustering."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Clustering(jubatus.common.ClientBase):
    """Finds groups of similar data."""

    SERVICE = "clustering"

    def push(self, points: Many[IndexedPointLike]) -> bool:
        """Adds points to the clusters.

        Args:
            points: The points.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "push", [points], TBool(), [TList(TUserDef(IndexedPoint))])

    def get_revision(self) -> int:
        """Returns how many times the points have been clustered.

        Returns:
            The number of times.
        """
        return self.jubatus_client.call(
            "get_revision", [], TInt(False, 4), [])

    def get_core_members(self) -> List[List[WeightedDatum]]:
        """Returns the members of each cluster with their data.

        Returns:
            For each cluster, its members.
        """
        return self.jubatus_client.call(
            "get_core_members", [], TList(TList(TUserDef(WeightedDatum))), [])

    def get_core_members_light(self) -> List[List[WeightedIndex]]:
        """Returns the members of each cluster by their ids.

        Returns:
            For each cluster, its members.
        """
        return self.jubatus_client.call(
            "get_core_members_light", [], TList(TList(TUserDef(WeightedIndex))), [])

    def get_k_center(self) -> List[Datum]:
        """Returns the center of each cluster.

        Returns:
            The centers, in the order of the clusters.
        """
        return self.jubatus_client.call(
            "get_k_center", [], TList(TDatum()), [])

    def get_nearest_cluster(self, point: _hints.Row) -> ClusterDistance:
        """Returns the number of the cluster nearest to a datum, and its distance.

        Args:
            point: The datum.

        Returns:
            The cluster and the distance.
        """
        return self.jubatus_client.call(
            "get_nearest_cluster", [point], TUserDef(ClusterDistance), [TDatum()])

    def get_nearest_center(self, point: _hints.Row) -> Datum:
        """Returns the cluster center nearest to a datum.

        Args:
            point: The datum.

        Returns:
            The center.
        """
        return self.jubatus_client.call(
            "get_nearest_center", [point], TDatum(), [TDatum()])

    def get_nearest_members(self, point: _hints.Row) -> List[WeightedDatum]:
        """Returns the members of the cluster nearest to a datum, with their data.

        Args:
            point: The datum.

        Returns:
            The members.
        """
        return self.jubatus_client.call(
            "get_nearest_members", [point], TList(TUserDef(WeightedDatum)), [TDatum()])

    def get_nearest_members_light(self, point: _hints.Row) -> List[WeightedIndex]:
        """Returns the members of the cluster nearest to a datum, by their ids.

        Args:
            point: The datum.

        Returns:
            The members.
        """
        return self.jubatus_client.call(
            "get_nearest_members_light", [point], TList(TUserDef(WeightedIndex)), [TDatum()])

    def get_columns(self) -> List[Column]:
        """Returns what the keys of the data mean to the model; needs edition 2 or later.

        Returns:
            The columns in the order of their keys.
        """
        return self.jubatus_client.call(
            "get_columns", [True, True], TList(TUserDef(Column)), [TBool(), TBool()])

    def clear(self) -> bool:
        """Deletes all points and clusters.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])
