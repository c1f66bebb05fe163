"""Connections to running servers."""

import collections
import contextlib
import copy
import itertools
import os
import types
from typing import Any, Callable, Deque, Iterable, List, Optional, Tuple, Type, TypeVar, Union

from . import _pool
from .common.client import ClientBase, _Begun, _Series
from .rpc import TLS, Address, Client
from .services import Services

_Service = TypeVar("_Service", bound=ClientBase)
_Result = TypeVar("_Result")


def connect(address: Union[str, Iterable[str]] = "localhost:9199", name: str = "", timeout: float = 10,
            tls: Union[None, str, "os.PathLike[str]", TLS] = None, token: Optional[str] = None) -> "Connection":
    """Connects to a server or a proxy, host:port.

    address can also be several gateways of one cluster, as a list or separated
    by commas. Calls are spread over those that work. A failed query is retried
    on another one, and so is an update that was certainly not executed.

    name is the name of the cluster when the address is a proxy's. A call fails
    when nothing arrives for timeout seconds; 0 means no limit.

    A cluster with certificates needs tls, the directory with ca.crt, tls.crt and
    tls.key. With a token, ca.crt is enough.
    """
    if isinstance(tls, (str, os.PathLike)):
        tls = TLS(tls)
    client = _pool.Pool(_parse_all(address), timeout, tls=tls, token=token)
    client.connect()
    return Connection(client, name)


def _parse_all(addresses: Union[str, Iterable[str]]) -> List[Address]:
    """Returns the addresses of a list, without empty items and duplicates."""
    if addresses == "":
        return [parse("")]  # the default address

    text = addresses if isinstance(addresses, str) else ",".join(addresses)
    parsed = [parse(item.strip()) for item in text.split(",") if item.strip()]
    if not parsed:
        raise ValueError("want an address such as localhost:9199, got %r" % (addresses,))
    return list({address.unpack(): address for address in parsed}.values())


def parse(address: str) -> Address:
    """Returns the address that is written host:port, host or [host]:port."""
    host, colon, port = address.rpartition(":")
    if not colon or address.endswith("]"):
        host, port = address, "9199"
    if not port.isdigit() or ":" in host and not host.startswith("["):
        raise ValueError("want an address such as localhost:9199, got %r" % address)
    return Address(host.strip("[]") or "localhost", int(port))


class Connection(Services):
    """A connection to a server, with a client for its service.

    Any number of threads can use it. If the server has closed it or was
    restarted, the next call connects again. As the object of a with statement
    it is closed at the end.

    It can be pickled as its settings, which include the token.
    """

    def __init__(self, client: Client, name: str) -> None:
        self._client = client
        self._name = name

    def _service(self, kind: Type[_Service]) -> _Service:
        return kind.on(self._client, self._name)

    def close(self) -> None:
        """Closes the connection."""
        self._client.close()

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

    def __repr__(self) -> str:
        addresses = self._client.addresses if isinstance(self._client, _pool.Pool) else [self._client.address]
        return "<jubatus.Connection to %s>" % ",".join(map(str, addresses))


# The number of calls without an answer. Half of them are answered while the
# other half is written.
_WINDOW = 1024


def call_each(method: Callable[..., _Result], *arguments: Iterable[Any]) -> List[_Result]:
    """Calls a method with each of the arguments and returns the results in order.

    It is like list(map(method, *arguments)), but many times faster, because it
    does not wait for each answer before it sends the next request. When a call
    fails, its exception is raised; up to a thousand calls after it are executed
    nevertheless.
    """
    service = copy.copy(method.__self__)  # type: ignore
    series = _Series(service.jubatus_client)
    service.jubatus_client = series
    begin = types.MethodType(method.__func__, service)  # type: ignore
    waiting: Deque[_Begun] = collections.deque()
    results: List[_Result] = []
    try:
        for call in itertools.starmap(begin, zip(*arguments)):
            waiting.append(call)
            if len(waiting) == _WINDOW:
                results += series.finish(waiting.popleft() for _ in range(_WINDOW // 2))
        results += series.finish(waiting.popleft() for _ in range(len(waiting)))
    finally:
        for call in waiting:
            with contextlib.suppress(Exception):
                series.finish([call])
    return results
