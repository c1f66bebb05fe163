"""MessagePack-RPC over TCP."""

import math
import os
import selectors
import socket
import ssl
import threading
import time
import weakref
from typing import Any, Callable, Dict, NoReturn, Optional, Tuple, Union

from . import _compiled, _handshake, errors
from .msgpack import Unpacker, append

_REQUEST, _RESPONSE, _NOTIFY = 0, 1, 2
_PING = "__standing__"
_CHUNK = 1 << 16
_FRESH = 0.1  # seconds for which a connection that was open is assumed to stay so
# The seconds for which a connection may be idle before an update. They are those of the Go package rpc/limits/idle.
_PLAIN_IDLE = 0.5
_ENCRYPTED_IDLE = 5.0
_JUST_ANSWERED = 0.1  # seconds after an answer in which an update counts as following it at once
_BLOCKED = BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError


class Address:
    """The address of a server."""

    def __init__(self, host: str, port: int, family: int = socket.AF_UNSPEC) -> None:
        self.host = host
        self.port = port
        self.family = family

    def unpack(self) -> Tuple[str, int]:
        return self.host, self.port

    def __str__(self) -> str:
        return ("[%s]:%d" if ":" in self.host else "%s:%d") % self.unpack()

    def socket(self, timeout: Optional[float] = None) -> socket.socket:
        """Returns a new connection to the server."""
        reason = OSError("the host has no address")
        for family, kind, protocol, _, address in socket.getaddrinfo(
                self.host, self.port, self.family, socket.SOCK_STREAM):
            connection = socket.socket(family, kind, protocol)
            try:
                connection.settimeout(timeout)
                connection.connect(address)
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                return connection
            except OSError as error:
                reason = error
                connection.close()
        raise reason


class TLS:
    """Encrypts connections to a cluster with certificates.

    The directory has ca.crt, by which servers are verified, and the client's own
    certificate, tls.crt and tls.key, unless it uses a token. All servers have the
    same name in their certificates: by default, it is that of the authority.

    A pickle has the content of ca.crt, but only the paths of tls.crt and tls.key.
    """

    def __init__(self, directory: Union[str, "os.PathLike[str]"], server_name: Optional[str] = None) -> None:
        directory = os.path.abspath(directory)
        with open(os.path.join(directory, "ca.crt"), encoding="ascii", errors="ignore") as file:
            self._authority = file.read()
        own = os.path.join(directory, "tls.crt"), os.path.join(directory, "tls.key")
        self._own = own if os.path.exists(own[0]) else None
        with _handshake.openssl:
            context = self._new_context()
        self._context: Optional[ssl.SSLContext] = context
        if server_name is None:
            subject: Any = context.get_ca_certs()[0]["subject"]
            server_name = next(value for part in subject for key, value in part if key == "commonName")
        self._name = server_name

    def _new_context(self) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.load_verify_locations(cadata=self._authority or "\n")  # an empty file is an SSLError, too
        if self._own is not None:
            for path in self._own:
                os.stat(path)  # unlike ssl, this names a missing file
            context.load_cert_chain(*self._own)
        return context

    def __getstate__(self) -> Dict[str, Any]:
        return dict(vars(self), _context=None)

    def encrypt(self, connection: socket.socket) -> socket.socket:
        """Returns the encrypted connection."""
        if self._context is None:
            with _handshake.openssl:
                self._context = self._new_context()
        return _handshake.encrypt(connection, self._context, self._name)


class Loop:
    """Stands in for the event loop of the original, which programs close."""

    def __init__(self) -> None:
        self._ioloop = self

    def close(self) -> None:
        """Does nothing."""


class Future:
    """The answer to a call, which may not have arrived yet."""

    _reads_ahead = False  # whether waiting for it also delivers the later answers that have arrived

    def __init__(self, client: "Client") -> None:
        self.result: Any = None
        self.error: Any = None
        self._client: Optional[Client] = client  # until the answer arrives
        self._callback: Optional[Callable[["Future"], Any]] = None
        self._error_handler: Optional[Callable[[Any], Any]] = None
        self._result_handler: Optional[Callable[[Any], Any]] = None
        self._timeouts = 1  # how many of the client's timeouts the answer may take

    def _start(self, timeouts: int) -> None:
        """Sends the request now."""
        self._timeouts = max(timeouts, 1)
        client = self._client
        if client is not None:
            with client._lock:
                client._flush()

    def _follow(self, method: bytes, args: bytes) -> Optional["Future"]:
        """Begins another call of the same method, given its packed name and arguments. None means that it cannot."""
        return None

    def join(self) -> None:
        """Waits for the answer."""
        client = self._client
        if client is not None:
            client._wait(self)

    def get(self) -> Any:
        """Waits for the answer and returns the result or raises the error."""
        self.join()
        if self.error is None:
            return self.result if self._result_handler is None else self._result_handler(self.result)
        if isinstance(self.error, errors.RPCError):
            raise self.error
        if self._error_handler is None:
            raise errors.RPCError(self.error)
        return self._error_handler(self.error)

    def set(self, error: Any = None, result: Any = None) -> None:
        self.error, self.result, self._client = error, result, None
        if self._callback is not None:
            self._callback(self)

    def attach_callback(self, callback: Callable[["Future"], Any]) -> None:
        self._callback = callback

    def attach_error_handler(self, handler: Callable[[Any], Any]) -> None:
        """Makes get pass errors that the server answers to the handler."""
        self._error_handler = handler

    def attach_result_handler(self, handler: Callable[[Any], Any]) -> None:
        self._result_handler = handler


class Client:
    """A connection to a server, for any number of threads.

    It connects with the first call, and again if the server has closed the
    connection since the last one. A call fails with a TimeoutError when
    nothing arrives for timeout seconds; 0 or None means no limit. The
    parameters loop, builder, reconnect_limit and pack_encoding have no effect.
    The token, if there is one, is presented on each connection.
    """

    def __init__(self, address: Address, timeout: Optional[float] = 10, loop: Any = None, builder: Any = None,
                 reconnect_limit: int = 5, pack_encoding: str = "utf-8",
                 unpack_encoding: Optional[str] = None, tls: Optional[TLS] = None,
                 token: Optional[str] = None) -> None:
        self.address = address
        self._tls = tls
        self._token = token
        self._loop = loop or Loop()
        self._timeout = timeout or None
        self._encoding = unpack_encoding
        self._lock = threading.RLock()
        self._socket: Optional[socket.socket] = None
        self._unpacker = self._new_unpacker()
        self._unsent = bytearray()
        self._waiting: Dict[int, Future] = {}
        self._last = 0
        self._checked_at: Optional[float] = None  # when the connection was open, if nothing was sent since
        self._active_at = math.inf  # when the connection was last given a request; the server's idle time begins later
        self._answered_at = -math.inf  # when an answer was last read
        self._notified = False  # whether the server may still be executing a notification from the connection
        _clients.add(self)

    def _new_unpacker(self) -> Any:
        if self._encoding is None and _compiled.AVAILABLE:
            return _compiled.Unpacker(self._receive)
        return Unpacker(self._receive, self._encoding)

    def call(self, method: str, *args: Any) -> Any:
        """Calls the method and returns its result."""
        return self.call_async(method, *args).get()

    def call_async(self, method: str, *args: Any) -> Future:
        """Begins a call.

        The request is sent when an answer is waited for, at the latest, so
        that many of them share a packet.
        """
        return self.send_request(method, args)

    def send_request(self, method: str, args: Any) -> Future:
        with self._lock:
            self._prepare(method)
            self._last = (self._last + 1) & 0xFFFFFFFF
            self._write([_REQUEST, self._last, method, args])
            future = self._waiting[self._last] = Future(self)
            if len(self._unsent) >= _CHUNK:
                self._flush()
            return future

    def notify(self, method: str, *args: Any) -> None:
        """Calls the method without an answer."""
        with self._lock:
            self._prepare(method)
            self._notified = True
            self._write([_NOTIFY, method, args])
            self._flush()

    def connect(self) -> None:
        """Connects to the server, unless there is a working connection."""
        with self._lock:
            if self._socket is not None and (self._waiting or not self._ended(self._socket)):
                return
            self.close()
            self._open()

    def _prepare(self, method: str) -> None:
        """Connects before a request is written, so that a call fails at once without a server."""
        if not self._waiting:
            if self._may_cross_idle_timeout(method):
                self._restart_idle_time()
            self.connect()
            self._checked_at = time.monotonic()
        self._active_at = time.monotonic()

    def _restart_idle_time(self) -> None:
        """Closes the connection, unless a long call has just ended: a gateway keeps its updates on one server."""
        if self._socket is not None and time.monotonic() - self._answered_at < _JUST_ANSWERED:
            self.send_request(_PING, ()).join()  # after a failure, the connection is closed
        else:
            self.close()

    def _may_cross_idle_timeout(self, method: str) -> bool:
        """Reports whether an update needs a new connection, because the server may be about to close this one."""
        limit = _PLAIN_IDLE if self._tls is None else _ENCRYPTED_IDLE
        if time.monotonic() - self._active_at < limit:
            return False
        if self._notified:  # on another connection, the update could overtake the notification
            return False

        from .common.methods import _IDEMPOTENT  # that package imports this module
        return method != _PING and method not in _IDEMPOTENT

    def _refresh(self) -> None:
        """Replaces the connection if its idle timeout has passed since _prepare, as while a large request is packed."""
        checked_at, self._checked_at = self._checked_at, None
        if checked_at is None or time.monotonic() - checked_at < _FRESH:
            return
        if self._socket is not None and self._ended(self._socket):
            self._socket.close()
            self._open()

    def _open(self) -> None:
        try:
            self._socket = self.address.socket(self._timeout)
            if self._tls is not None:
                self._socket = self._tls.encrypt(self._socket)
        except OSError as error:
            self._fail(errors.TransportError("cannot connect to %s: %s" % (self.address, error)))
        if self._token is not None:
            self._authenticate(self._token)

    def _authenticate(self, token: str) -> None:
        """Presents the token on a new connection. Servers without certificates have no such method."""
        self._write([_REQUEST, 0, "authenticate", [token]])
        self._flush()
        error, result = self._unpacker.unpack()[2:]
        if error != 1 and result is not True:
            self._fail(errors.TransportError("%s refused the token: %s" % (self.address, error or "it is not valid")))

    def close(self) -> None:
        """Closes the connection. Calls without an answer fail, and the next one connects again."""
        with self._lock:
            self._drop(errors.TransportError("the connection was closed"))

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

    @classmethod
    def open(cls, *args: Any) -> "Client":
        """Returns a client for a with statement."""
        return cls(*args)

    def _write(self, message: Any) -> None:
        size = len(self._unsent)
        try:
            append(self._unsent, message)
        except BaseException:
            del self._unsent[size:]
            raise

    def _wait(self, future: Future) -> None:
        """Reads answers until the future has its own."""
        with self._lock:
            if future._client is None:
                return  # another thread has read it
            try:
                self._flush()
                if future._timeouts > 1 and self._timeout and self._socket is not None:
                    self._socket.settimeout(future._timeouts * self._timeout)  # until the next request
                while future._client is not None:
                    self._deliver(self._unpacker.unpack())
                if future._reads_ahead:
                    for message in self._unpacker:
                        self._deliver(message)
                self._answered_at = time.monotonic()
            except errors.RPCError:
                pass  # the connection has ended, and the future has this error
            except ValueError as error:
                self._drop(errors.TransportError("%s sent an invalid message: %s" % (self.address, error)))
            except BaseException:  # such as KeyboardInterrupt: the rest of the message has no meaning
                self.close()
                raise

    def _deliver(self, message: Any) -> None:
        if not isinstance(message, list) or len(message) != 4 or message[0] != _RESPONSE:
            raise ValueError("not a response")
        answered = self._waiting.pop(message[1], None)
        if answered is not None:
            answered.set(message[2], message[3])

    def _flush(self) -> None:
        """Sends the requests. It also receives, so that the server can answer meanwhile."""
        unsent, self._unsent = self._unsent, bytearray()
        if not unsent:
            return
        try:
            self._refresh()
            assert self._socket is not None
            self._socket.settimeout(0)
            rest = memoryview(unsent)
            while rest:
                try:
                    rest = rest[self._socket.send(rest):]
                except _BLOCKED:
                    self._unblock(self._socket)
            self._socket.settimeout(self._timeout)
        except OSError as error:
            self._lost(error)
        except BaseException:  # a request may have been sent in part
            self.close()
            raise

    def _unblock(self, connection: socket.socket) -> None:
        """Waits until the connection accepts data, receiving what arrives."""
        with selectors.DefaultSelector() as selector:
            selector.register(connection, selectors.EVENT_READ | selectors.EVENT_WRITE)
            ready = selector.select(self._timeout)
        if not ready:
            self._late(self._timeout)
        if ready[0][1] & selectors.EVENT_READ:
            try:
                data = connection.recv(_CHUNK)
            except _BLOCKED:  # a part of an encrypted record
                return
            self._unpacker.feed(self._checked(data))

    def _receive(self) -> bytes:
        if self._socket is None:
            raise errors.TransportError("the connection was closed")
        try:
            return self._checked(self._socket.recv(_CHUNK))
        except socket.timeout:
            self._late(self._socket.gettimeout())
        except OSError as error:
            self._lost(error)

    def _checked(self, data: bytes) -> bytes:
        if not data:
            self._lost("the server closed it")
        return data

    def _late(self, seconds: Optional[float]) -> NoReturn:
        self._fail(errors.TimeoutError("%s did not answer within %g seconds" % (self.address, seconds or 0)))

    def _lost(self, reason: Any) -> NoReturn:
        self._fail(errors.TransportError("lost the connection to %s: %s" % (self.address, reason)))

    def _fail(self, error: errors.RPCError) -> NoReturn:
        self._drop(error)
        raise error

    def _drop(self, error: errors.RPCError) -> None:
        """Closes the connection and gives the error to all calls without an answer."""
        if self._socket is not None:
            self._socket.close()
        self._socket = None
        self._unpacker = self._new_unpacker()
        self._unsent = bytearray()
        self._checked_at = None
        self._active_at = math.inf
        self._notified = False
        waiting, self._waiting = self._waiting, {}
        for future in waiting.values():
            future.set(error)

    @staticmethod
    def _ended(connection: socket.socket) -> bool:
        """Returns whether the server has closed a connection that is not in use."""
        timeout = connection.gettimeout()
        try:
            connection.settimeout(0)
            connection.recv(1)
            return True  # the end, or an answer that no call waits for
        except _BLOCKED:
            connection.settimeout(timeout)
            return False
        except OSError:
            return True


_clients: "weakref.WeakSet[Client]" = weakref.WeakSet()


def _forked() -> None:
    """Frees the clients of a new process from the locks and calls of its parent's threads."""
    for client in list(_clients):
        client._lock = threading.RLock()
        for future in client._waiting.values():
            future._callback = None
        client._drop(errors.TransportError("the call belongs to the process before the fork"))


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forked)
