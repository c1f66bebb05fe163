# Code generated from the service tables by go generate. DO NOT EDIT.
"""The methods that all services have."""

from typing import Any, Dict

from .types import TBool, TMap, TString

_QUERIES = {"classify", "estimate"}  # the methods that take a table and change nothing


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

    def save(self, id: str) -> Dict[str, str]:
        """Saves the model to a file on each server.

        Args:
            id: A name for the file, of printable ASCII characters without a slash.

        Returns:
            The path of the file on each server.
        """
        return self.jubatus_client.call(
            "save", [id], TMap(TString(), TString()), [TString()])

    def load(self, id: str) -> bool:
        """Replaces the model by one that was saved on the same server.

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
