"""The base class of the clients of all services."""

import functools
import itertools
import json
import operator
import re
from typing import Any, Callable, Iterable, Iterator, List, Optional, Tuple, Type, TypeVar

from ..errors import InterfaceMismatch, RPCError, TimeoutError, TransportError, TypeMismatch, UnknownMethod
from ..msgpack import _array_header, _Packed, packb
from ..rpc import Address
from ..rpc import Client as Connection
from . import _chunks, _encoding, _forms, _outcomes, _results
from .methods import _QUERIES, Methods
from .types import TDatum as _TDatum
from .types import TString as _TString
from .types import TUserDef as _TUserDef
from .types import check_types, int_types, string_types

__all__ = ["Client", "ClientBase", "InterfaceMismatch", "TypeMismatch", "UnknownMethod"]

_Base = TypeVar("_Base", bound="ClientBase")
_Begun = Tuple[str, Any, Any]  # a call's method, its future, and the type of its result


class Client:
    """Calls methods with arguments of given types."""

    def __init__(self, client: Any, name: str) -> None:
        self.client = client
        self.name = name

    def call(self, method: str, args: Any, ret_type: Any, args_type: Any) -> Any:
        """Calls the method and returns its result."""
        converters = [functools.partial(self.argument, kind) for kind in args_type]
        future = self.client.call_async(method, self.name, *self._convert(method, args, converters))
        future.attach_error_handler(functools.partial(_fail, method))
        result = self._wait(method, future)
        return None if ret_type is None else ret_type.from_msgpack(result)

    def _convert(self, method: str, args: Any, converters: List[Callable[[Any], Any]]) -> List[Any]:
        if len(args) != len(converters):
            raise TypeError("%s takes %d arguments, got %d" % (method, len(converters), len(args)))
        values: List[Any] = []
        with _forms.Call(self):
            try:
                for arg, convert in zip(args, converters):
                    values.append(convert(arg))
            except (TypeError, ValueError) as error:
                raise _bad_argument(method, len(values), error) from error
        return values

    def _wait(self, method: str, future: Any) -> Any:
        """Returns the unconverted result of a call."""
        try:
            return future.get()
        finally:
            if method in ("clear", "load"):
                _forms.forget(self)

    @staticmethod
    def argument(kind: Any, value: Any) -> Any:
        """Returns what to send for an argument."""
        return kind.to_msgpack(value)

    def _encoder(self, kind: Any) -> Callable[[Any], bytes]:
        """Returns the function that converts and packs an argument."""
        return lambda value: packb(self.argument(kind, value))

    def _columns(self) -> Any:
        """Returns the unconverted result of get_columns, or None if the model reports no columns."""
        future = self.client.call_async("get_columns", self.name)
        future.join()
        if future.error is None:
            return future.result
        if isinstance(future.error, RPCError):  # the connection has failed; another call would only add its timeout
            raise future.error
        if _kind(str(RPCError(future.error))) != "refused":
            raise _forms.Unavailable()
        return None


class ConvertingClient(Client):
    """A Client that converts arguments, such as dictionaries to data, and sends large tables in chunks."""

    def call(self, method: str, args: Any, ret_type: Any, args_type: Any) -> Any:
        """Calls the method and returns its result."""
        in_chunks = len(args) == len(args_type) and (len(args) == 1 or method in _QUERIES)
        if not in_chunks or not _encoding.is_table(args_type[0]):
            return super().call(method, args, ret_type, args_type)
        rows = _first_argument(method, _encoding.rows(args_type[0], args[0]))
        convert = functools.partial(_results.convert, ret_type)
        with _forms.Call(self):
            if method in _QUERIES:
                begin = self._beginner(method, *map(self.argument, args_type[1:], args[1:]))
                return _chunks.combined(_chunks.answers(begin, rows, convert))
            further = [_chunks.COUNT] if method == "train" else []
            update = _chunks.Update(self._beginner(method, *further))
            results = update.send_table(rows, functools.partial(self._shuffles, args_type[0].type))
        return _chunks.combined(list(map(convert, results)))

    def _shuffles(self, element: Any) -> bool:
        """Reports whether the model learns the elements of a call in random order."""
        if not isinstance(element, _TUserDef) or element.type.NAME not in ("labeled_datum", "scored_datum"):
            return False
        config = super().call("get_config", [], _TString(), [])
        try:
            settings, _ = json.JSONDecoder().raw_decode(config.lstrip())  # text may follow the JSON
            return bool(settings["edition"] >= 3 and settings["method"] == "adaptive")
        except (ValueError, TypeError, KeyError):
            return False

    def _beginner(self, method: str, *further: Any) -> _chunks.Begin:
        """Returns the function that begins a call with some rows and further arguments. Results are not converted."""
        def begin(rows: Any, timeouts: int) -> Any:
            future = self.client.call_async(method, self.name, rows, *further)
            future.attach_error_handler(functools.partial(_fail, method))
            future._start(timeouts)
            return future.get

        return begin

    @staticmethod
    def argument(kind: Any, value: Any) -> Any:
        if _encoding.is_table(kind):
            return _chunks.packed(list(_encoding.rows(kind, value)))
        if type(kind) is _TDatum:
            return _Packed([_encoding.datum(value)])
        return kind.convert(value)

    def _encoder(self, kind: Any) -> Callable[[Any], bytes]:
        return super()._encoder(kind) if _encoding.is_table(kind) else _encoding._encoder(kind)


class _Series:
    """Stands in for a Client, and only begins its calls. What is equal for those of one method is prepared once."""

    def __init__(self, client: Client) -> None:
        self.name = client.name
        self._client = client
        self._method = ""
        self._leader: Any = None  # the latest call that has not followed another

    def call(self, method: str, args: Any, ret_type: Any, args_type: Any) -> _Begun:
        """Begins a call."""
        client = self._client
        if method != self._method:
            self._prepare(method, ret_type, args_type)
        values = client._convert(method, args, self._encoders)
        future = None
        if self._leader is not None:
            future = self._leader._follow(self._packed_method, self._head + b"".join(values))
        if future is None:
            future = client.client.call_async(method, self.name, *[_Packed([value]) for value in values])
            self._leader = future
        future.attach_error_handler(self._fail)
        return method, future, self._ret_type

    def finish(self, calls: Iterable[_Begun]) -> List[Any]:
        """Waits for some calls, and converts their results together."""
        results: List[Any] = []
        for ret_type, group in itertools.groupby(calls, operator.itemgetter(2)):
            answers = [self._client._wait(method, future) for method, future, _ in group]
            results += [None] * len(answers) if ret_type is None else _results._each(ret_type, answers)
        return results

    def _prepare(self, method: str, ret_type: Any, args_type: Any) -> None:
        self._ret_type = ret_type
        self._method = method
        self._packed_method = packb(method)
        self._leader = None
        self._encoders = [self._client._encoder(kind) for kind in args_type]
        self._head = _array_header(1 + len(args_type)) + packb(self.name)
        self._fail = functools.partial(_fail, method)


def _first_argument(method: str, rows: Iterator[bytes]) -> Iterator[bytes]:
    """Yields the rows of a table. An error names the argument, and the row if that is not in the first chunk."""
    count = 0
    try:
        for count, row in enumerate(rows, 1):
            yield row
    except (TypeError, ValueError) as error:
        raise _bad_argument(method, 0, error, count if count >= _chunks.CHUNK[0] else None) from error


def _bad_argument(method: str, index: int, error: Exception, row: Optional[int] = None) -> Exception:
    place = "argument %d of %s" % (index + 1, method)
    if row is not None:
        place += ", row %d" % row
    return (TypeError if isinstance(error, TypeError) else ValueError)("%s: %s" % (place, error))


def _kind(text: str) -> str:
    """Returns the kind of an error's text, as named in _outcomes.KINDS."""
    if text.startswith(_outcomes.QUOTE) and text.endswith('"'):
        text = text[len(_outcomes.QUOTE):-1]
    forwarded = re.match(_outcomes.FORWARDED, text)
    if forwarded:
        text = forwarded.group(1)
    kind = next((name for name, pattern in _outcomes.KINDS if re.match(pattern, text)), "refused")
    if kind in ("refused", "unavailable") and text.endswith(_outcomes.PARTIAL) or kind == "timeout" and forwarded:
        return "lost"
    return kind


def _fail(method: str, error: Any) -> None:
    """Raises the exception for an error that a server has answered."""
    if error == 1:
        raise UnknownMethod("the server has no method " + method)
    if error == 2:
        raise TypeMismatch("the server does not accept the arguments of " + method)
    kind = _kind(str(RPCError(error)))
    if kind == "timeout":
        raise TimeoutError(error)
    if kind == "lost":
        raise TransportError(error)
    raise RPCError(error)


class ClientBase(Methods):
    """The client of a service.

    name is the name of the cluster when the server is a proxy; other servers
    ignore it. timeout is in seconds.
    """

    SERVICE = ""  # the type of the service

    def __init__(self, host: str, port: int, name: str, timeout: int = 10) -> None:
        check_types(host, string_types)
        check_types(port, int_types)
        check_types(name, string_types)
        check_types(timeout, int_types)
        self.client = Connection(Address(host, port), timeout=timeout)
        self.jubatus_client = Client(self.client, name)

    @classmethod
    def on(cls: Type[_Base], client: Connection, name: str) -> _Base:
        """Returns a client that uses a connection and converts arguments."""
        service = cls.__new__(cls)
        service.client = client
        service.jubatus_client = ConvertingClient(client, name)
        return service

    def get_client(self) -> Connection:
        """Returns the connection, whose method close ends it."""
        return self.client

    def get_name(self) -> str:
        """Returns the name of the cluster."""
        return self.jubatus_client.name

    def set_name(self, name: str) -> None:
        """Changes the name of the cluster."""
        check_types(name, string_types)
        self.jubatus_client.name = name
