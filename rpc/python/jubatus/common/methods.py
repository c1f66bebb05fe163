# Code generated from the service tables by go generate. DO NOT EDIT.
"""The methods that all services have."""

from typing import Any, Dict

from . import _hints
from .types import TBool, TMap, TString

_QUERIES = {"classify", "estimate", "estimate_quantiles"}  # the methods that take a table and change nothing

# The methods that may be executed twice.
_IDEMPOTENT = {
    "calc_l2norm",
    "calc_score",
    "calc_similarity",
    "calc_weight",
    "classify",
    "complete_row_from_datum",
    "complete_row_from_id",
    "count",
    "decode_row",
    "entropy",
    "estimate",
    "estimate_quantiles",
    "explain",
    "get_all_bursted_results",
    "get_all_bursted_results_at",
    "get_all_keywords",
    "get_all_rows",
    "get_anomalies",
    "get_arm_info",
    "get_arms",
    "get_centrality",
    "get_columns",
    "get_config",
    "get_core_members",
    "get_core_members_light",
    "get_edge",
    "get_evaluation",
    "get_example",
    "get_k_center",
    "get_labels",
    "get_nearest_center",
    "get_nearest_cluster",
    "get_nearest_members",
    "get_nearest_members_light",
    "get_node",
    "get_proxy_status",
    "get_result",
    "get_result_at",
    "get_revision",
    "get_shortest_path",
    "get_status",
    "get_thresholds",
    "max",
    "mean",
    "min",
    "moment",
    "neighbor_row_from_datum",
    "neighbor_row_from_id",
    "predict",
    "quantile",
    "recommend_from_datum",
    "recommend_from_datum_among",
    "recommend_from_datum_except",
    "recommend_from_id",
    "recommend_from_id_among",
    "recommend_from_id_except",
    "similar_row_from_datum",
    "similar_row_from_datum_and_rate",
    "similar_row_from_datum_and_score",
    "similar_row_from_id",
    "similar_row_from_id_and_rate",
    "similar_row_from_id_and_score",
    "stddev",
    "sum",
}


class Methods:
    """The methods that all services have."""

    jubatus_client: Any

    def get_config(self) -> str:
        """Returns the configuration.

        Returns:
            The configuration's JSON text, as it was given.
        """
        return self.jubatus_client.call(
            "get_config", [], TString(), [])

    def save(self, id: _hints.Name) -> Dict[str, str]:
        """Saves the model to a file on each server.

        Args:
            id: A name for the file, of printable ASCII characters without a slash.

        Returns:
            The path of the file on each server.
        """
        return self.jubatus_client.call(
            "save", [id], TMap(TString(), TString()), [TString()])

    def load(self, id: _hints.Name) -> bool:
        """Replaces the model by the one that was last saved with an id.

        Args:
            id: The name given to save.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "load", [id], TBool(), [TString()])

    def get_status(self) -> Dict[str, Dict[str, str]]:
        """Returns the state of each server: its version, options, memory and model.

        Returns:
            For each server, its values by name.
        """
        return self.jubatus_client.call(
            "get_status", [], TMap(TString(), TMap(TString(), TString())), [])

    def do_mix(self) -> bool:
        """Starts a MIX and waits for its end; only servers in a cluster have this method.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "do_mix", [], TBool(), [])

    def get_proxy_status(self) -> Dict[str, Dict[str, str]]:
        """Returns the state of a proxy: its version, options, memory and counts of calls.

        Returns:
            For the proxy, its values by name.
        """
        return self.jubatus_client.call(
            "get_proxy_status", [], TMap(TString(), TMap(TString(), TString())), [])
