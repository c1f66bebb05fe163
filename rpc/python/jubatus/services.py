# Code generated from the service tables by go generate. DO NOT EDIT.
"""All services."""

from functools import cached_property
from typing import Type, TypeVar

from .common.client import ClientBase
from .anomaly.client import Anomaly
from .bandit.client import Bandit
from .burst.client import Burst
from .classifier.client import Classifier
from .clustering.client import Clustering
from .graph.client import Graph
from .nearest_neighbor.client import NearestNeighbor
from .recommender.client import Recommender
from .regression.client import Regression
from .stat.client import Stat
from .weight.client import Weight

_Service = TypeVar("_Service", bound=ClientBase)


class Services:
    """A client for each service."""

    def _service(self, kind: Type[_Service]) -> _Service:
        raise NotImplementedError

    @cached_property
    def anomaly(self) -> Anomaly:
        """Detects outliers: data that are unlike all others."""
        return self._service(Anomaly)

    @cached_property
    def bandit(self) -> Bandit:
        """Chooses among alternatives and converges on the one with the best rewards."""
        return self._service(Bandit)

    @cached_property
    def burst(self) -> Burst:
        """Watches a stream of documents for keywords that suddenly become frequent."""
        return self._service(Burst)

    @cached_property
    def classifier(self) -> Classifier:
        """Assigns labels to data, having learned from labeled examples."""
        return self._service(Classifier)

    @cached_property
    def clustering(self) -> Clustering:
        """Finds groups of similar data."""
        return self._service(Clustering)

    @cached_property
    def graph(self) -> Graph:
        """Stores a graph, ranks its nodes by centrality and finds shortest paths."""
        return self._service(Graph)

    @cached_property
    def nearest_neighbor(self) -> NearestNeighbor:
        """Finds the rows most similar to a datum, in little memory."""
        return self._service(NearestNeighbor)

    @cached_property
    def recommender(self) -> Recommender:
        """Recommends items to users, finds similar rows and fills in the values that a row lacks."""
        return self._service(Recommender)

    @cached_property
    def regression(self) -> Regression:
        """Predicts numbers from data, having learned from examples."""
        return self._service(Regression)

    @cached_property
    def stat(self) -> Stat:
        """Keeps the latest values of many keys and computes statistics of them."""
        return self._service(Stat)

    @cached_property
    def weight(self) -> Weight:
        """Returns the features that the converter extracts from data, and their weights."""
        return self._service(Weight)
