# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service stat."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Stat(jubatus.common.ClientBase):
    """Keeps the latest values of many keys and computes statistics of them."""

    SERVICE = "stat"

    def push(self, key: _hints.Name, value: _hints.Number) -> bool:
        """Adds a value to a key.

        Args:
            key: The key.
            value: The value.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "push", [key, value], TBool(), [TString(), TFloat()])

    def sum(self, key: _hints.Name) -> float:
        """Returns the sum of a key's values.

        Args:
            key: The key.

        Returns:
            The sum.
        """
        return self.jubatus_client.call(
            "sum", [key], TFloat(), [TString()])

    def stddev(self, key: _hints.Name) -> float:
        """Returns the standard deviation of a key's values.

        Args:
            key: The key.

        Returns:
            The standard deviation of the whole population.
        """
        return self.jubatus_client.call(
            "stddev", [key], TFloat(), [TString()])

    def max(self, key: _hints.Name) -> float:
        """Returns the largest of a key's values.

        Args:
            key: The key.

        Returns:
            The largest value.
        """
        return self.jubatus_client.call(
            "max", [key], TFloat(), [TString()])

    def min(self, key: _hints.Name) -> float:
        """Returns the smallest of a key's values.

        Args:
            key: The key.

        Returns:
            The smallest value.
        """
        return self.jubatus_client.call(
            "min", [key], TFloat(), [TString()])

    def entropy(self, key: _hints.Name) -> float:
        """Returns how evenly the values are distributed over all keys.

        Args:
            key: Any key: it makes no difference.

        Returns:
            The entropy, 0 if there is only one key.
        """
        return self.jubatus_client.call(
            "entropy", [key], TFloat(), [TString()])

    def moment(self, key: _hints.Name, degree: _hints.Integer, center: _hints.Number) -> float:
        """Returns a moment of a key's values about a center.

        Args:
            key: The key.
            degree: The moment's degree, such as 2 for squares.
            center: The center.

        Returns:
            The mean of (value - center) to the power of the degree.
        """
        return self.jubatus_client.call(
            "moment", [key, degree, center], TFloat(), [TString(), TInt(True, 4), TFloat()])

    def clear(self) -> bool:
        """Deletes all keys and values.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])

    def count(self, key: _hints.Name) -> int:
        """Returns how many values a key has in the window.

        Args:
            key: The key.

        Returns:
            The number of values, 0 for an unknown key.
        """
        return self.jubatus_client.call(
            "count", [key], TInt(False, 8), [TString()])

    def mean(self, key: _hints.Name) -> float:
        """Returns the mean of a key's values.

        Args:
            key: The key.

        Returns:
            The arithmetic mean.
        """
        return self.jubatus_client.call(
            "mean", [key], TFloat(), [TString()])

    def quantile(self, key: _hints.Name, probability: _hints.Number) -> float:
        """Returns a quantile of a key's values.

        Args:
            key: The key.
            probability: From 0 to 1, such as 0.5 for the median and 0.95 for the 95th percentile.

        Returns:
            The quantile, interpolated linearly between the values.
        """
        return self.jubatus_client.call(
            "quantile", [key, probability], TFloat(), [TString(), TFloat()])

    def remove_key(self, key: _hints.Name) -> bool:
        """Deletes a key with its values.

        Args:
            key: The key.

        Returns:
            Whether the key had values.
        """
        return self.jubatus_client.call(
            "remove_key", [key], TBool(), [TString()])
