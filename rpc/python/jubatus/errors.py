"""The errors that calls raise."""

import importlib
import importlib.util
from typing import Any, Type

__all__ = [
    "Error", "RPCError", "TimeoutError", "TransportError", "CallError", "NoMethodError", "ArgumentError",
    "InterfaceMismatch", "TypeMismatch", "UnknownMethod",
]


def _installed(name: str) -> Type[Exception]:
    """Returns the error of that name from an installed msgpackrpc package.

    Programs that import that package catch its errors, so those below are
    derived from them. Without the package, the class is Exception.
    """
    try:
        spec = importlib.util.find_spec("msgpackrpc")
        if spec is None or spec.submodule_search_locations is None:
            return Exception  # there is none, or it is the module that comes with this package
        return getattr(importlib.import_module("msgpackrpc.error"), name)
    except Exception:  # the package does not work with this version of Python
        return Exception


class Error(Exception):
    """The base class of all errors below."""

    # Set if an update with a list of rows has failed.
    learned: int
    uncertain: int


class RPCError(Error, _installed("RPCError")):
    """A call failed. The first argument is what the server answered."""

    CODE = ".RPCError"
    _note = ""  # how many rows of a table were learned

    def __init__(self, message: Any = None) -> None:
        Exception.__init__(self, message)

    def __str__(self) -> str:
        message = self.args[0]
        text = message.decode("utf-8", "replace") if isinstance(message, bytes) else str(message)
        return "%s; %s" % (text, self._note) if self._note else text

    @property
    def code(self) -> str:
        return self.CODE

    def to_msgpack(self) -> list:
        return [self.args[0]]

    @staticmethod
    def from_msgpack(message: Any) -> "RPCError":
        return RPCError(message)


class TimeoutError(RPCError, _installed("TimeoutError")):
    """The server did not answer in time."""

    CODE = ".TimeoutError"


class TransportError(RPCError, _installed("TransportError")):
    """The server could not be reached, or the connection was lost."""

    CODE = ".TransportError"


class CallError(RPCError, _installed("CallError")):
    CODE = ".NoMethodError"


class NoMethodError(CallError, _installed("NoMethodError")):
    CODE = ".CallError.NoMethodError"


class ArgumentError(CallError, _installed("ArgumentError")):
    CODE = ".CallError.ArgumentError"


class InterfaceMismatch(Error):
    """The server does not have the interface that the client expects."""


class TypeMismatch(InterfaceMismatch):
    """The server does not accept the types of the arguments."""


class UnknownMethod(InterfaceMismatch):
    """The server does not have the method."""
