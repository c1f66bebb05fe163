"""The gateways of a pool: their sockets, their health, and the choice among them.

The rules are those of the Go package rpc/client/gateways.
"""

import contextlib
import math
import random
import selectors
import socket
import struct
import sys
import threading
import time
from collections.abc import Callable, Collection, Sequence
from typing import NoReturn

from . import errors
from .rpc import _CHUNK, _PING, _REQUEST, TLS, Address, Client, Future

FRESH = 0.1  # seconds after an answer in which a gateway gets updates without a ping
PING_INTERVAL = 0.25  # also the seconds for which the answer to a ping counts
SILENCE_LIMIT = 3.0  # seconds for which a gateway may ignore pings before its calls are abandoned
MAX_IDLE = 64  # sockets to one gateway
_RESERVATION = 2.0  # seconds for which an idle socket is kept for the thread whose updates it has carried
_TICK = 0.05  # seconds between two looks at a call that waits

# A gateway sends the first byte of a reply ahead of the rest if two servers are working on the query.
_ANNOUNCEMENT = b"\x94"

# Standings with which a gateway answers a ping, from the best to the worst.
_GOOD = 0
_ISOLATED = 2
_ALONE = 3

# A gateway that fails calls may still answer pings, so only a call shows whether it works again.
# After a failure, it is avoided for a multiple of the time that the failure has cost.
_PENALTY_FACTOR = 10
_MIN_PENALTY = 1.0
_MAX_PENALTY = 30.0

_request_header = struct.Struct(">BBBI").pack  # of an array of four values, with the type and a 32-bit id

_NO_LINGER = struct.pack("hh" if sys.platform == "win32" else "ii", 1, 0)


class Gateway:
    """An address, and what was observed of it. The lock of its Gateways guards all changes."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self.idle: list[Channel] = []
        self.busy: set[Channel] = set()
        self.heard = -math.inf  # when it last answered
        self.silent_since = math.inf  # since when a ping has been waiting after that
        self.abandon_at = math.inf  # when its calls fail, unless it answers before
        self.lost = False  # whether a call or ping has ended without an answer since then
        self.penalty_until = -math.inf
        self.next_ping = -math.inf  # infinite while a ping runs
        self.report = _GOOD  # its last answer to a ping
        self.reported = -math.inf
        self.admitted = False  # whether a call has succeeded, which shows that the client has a role

    def own_channel(self) -> Channel | None:
        """Returns the idle channel that has carried the current thread's updates, if there is one."""
        thread = threading.current_thread()
        return next((channel for channel in reversed(self.idle) if channel.updater is thread), None)

    def is_silent(self, now: float) -> bool:
        return now - self.silent_since >= PING_INTERVAL

    def is_down(self, now: float) -> bool:
        return self.lost or self.is_silent(now)

    def is_sound(self, now: float) -> bool:
        """Reports whether it answers its pings, and with a good standing."""
        return self.report == _GOOD and not self.is_silent(now)

    def has_report(self, now: float) -> bool:
        return now - self.reported < PING_INTERVAL

    def level(self, now: float) -> int:
        """Returns its standing. Without a recent report, that is good, so that the gateway is asked."""
        return self.report if self.has_report(now) else _GOOD

    def is_worse(self, others: Collection[Gateway]) -> bool:
        """Reports whether one of some gateways is up, and has last reported a better standing."""
        return any(other.report < self.report and not other.is_down(time.monotonic()) for other in others)

    def is_barred(self, tried: Collection[Gateway]) -> bool:
        """Reports whether it is isolated, while a better gateway has merely failed a call or is slow."""
        return self.report >= _ISOLATED and self.is_worse(tried)


class Channel(Client):
    """A socket of a pool. Its user can give up while it waits."""

    def __init__(self, gateway: Gateway, timeout: float | None, tls: TLS | None, token: str | None) -> None:
        super().__init__(gateway.address, timeout, tls=tls, token=token)
        self.gateway = gateway
        self.give_up: Callable[[], bool] | None = None  # is asked at intervals while nothing arrives
        self.connect_error: errors.RPCError | None = None  # a call with this error was not sent
        self.pooled = False  # whether it has been idle in the pool
        self.announced = False  # whether the gateway has announced the reply that is being waited for
        self._waiting_since = 0.0
        self._full_timeout = timeout
        self.updater: threading.Thread | None = None  # has sent the latest update
        self.used_at = -math.inf  # when it was last given back to the pool

    def is_reserved(self, now: float) -> bool:
        """Reports whether a thread may be about to continue its updates. On one socket, they stay on one server."""
        return self.updater is not None and now - self.used_at < _RESERVATION and self.updater.is_alive()

    def limit(self, seconds: float) -> None:
        """Sets how long to wait for the gateway, which may be infinite."""
        timeout = None if seconds == math.inf else max(seconds, 0.001)
        self._timeout = timeout
        if self._socket is not None and self._socket.gettimeout() != timeout:
            self._socket.settimeout(timeout)

    def append(self, method_and_args: bytes, future: Future) -> bool:
        """Adds a packed request to the unsent ones, unless they are due to be sent or have been. It cannot fail."""
        with self._lock:
            if not 0 < len(self._unsent) < _CHUNK:
                return False
            self._last = (self._last + 1) & 0xFFFFFFFF
            self._unsent += _request_header(0x94, _REQUEST, 0xCE, self._last) + method_and_args
            self._waiting[self._last] = future
            return True

    def ping(self) -> int:
        """Returns the gateway's standing, or raises an RPCError. Servers and the original's proxies lack the method."""
        future = self.call_async(_PING)
        future.join()
        if isinstance(future.error, errors.RPCError):
            raise future.error

        # A gateway closes the socket of a caller without a role. On a new one, the call gets the reason.
        if future.error is not None and not self.gateway.admitted:
            self.close()
            self.connect()
        return min(future.result, _ALONE) if isinstance(future.result, int) else _GOOD

    def _open(self) -> None:
        try:
            super()._open()
        except errors.RPCError as error:
            self.connect_error = error
            raise

    def _wait(self, future: Future) -> None:
        try:
            super()._wait(future)
        finally:
            self.announced = False

    def _receive(self) -> bytes:
        connection = self._socket
        if self.give_up is None or connection is None:
            return super()._receive()

        if not self.announced:  # an announcement does not extend the timeout
            self._waiting_since = time.monotonic()
        data = self._poll(connection, self._waiting_since)
        self.announced = data == _ANNOUNCEMENT
        return data

    def _poll(self, connection: socket.socket, began: float) -> bytes:
        """Returns the next data, unless the calls time out or their user gives up."""
        connection.settimeout(_TICK)
        while True:
            try:
                return self._checked(connection.recv(_CHUNK))
            except socket.timeout:
                self._check_waiting(connection, began)
            except OSError as error:
                self._lost(error)

    def _unblock(self, connection: socket.socket) -> None:
        if self.give_up is not None:
            began = time.monotonic()
            with selectors.DefaultSelector() as selector:
                selector.register(connection, selectors.EVENT_READ | selectors.EVENT_WRITE)
                while not selector.select(_TICK):
                    self._check_waiting(connection, began)
        super()._unblock(connection)

    def _check_waiting(self, connection: socket.socket, began: float) -> None:
        """Fails the calls if they have timed out or their user gives up."""
        late = self._timeout is not None and time.monotonic() - began >= self._timeout
        if not late and not (self.give_up and self.give_up()):
            return

        # Otherwise, the kernel would deliver an abandoned update when a network partition ends, after later ones.
        with contextlib.suppress(OSError):
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        if late:
            self._late(self._timeout)
        self._lost("it has stopped answering")

    def _late(self, seconds: float | None) -> NoReturn:
        # The caller knows its timeout, and not the part of it that was left for this socket.
        super()._late(max(round(seconds or 0, 1), self._full_timeout or 0))


class Gateways:
    """The gateways of one cluster, for any number of threads."""

    def __init__(self, addresses: Sequence[Address], timeout: float | None, tls: TLS | None,
                 token: str | None) -> None:
        self.all = [Gateway(address) for address in addresses]
        self.several = len(self.all) > 1
        self.closed = False
        self._settings = timeout, tls, token
        self._lock = threading.RLock()
        # The random start spreads programs that make only one call, even if they all set the same seed.
        self._next = random.SystemRandom().randrange(len(self.all))

    def choose(self, excluded: Collection[Gateway], began: float, ordered: bool = False) -> Gateway:
        """Returns the healthiest gateway with the fewest calls. Equal ones take turns.

        An ordered call follows the thread's earlier updates, unless another gateway is healthier.
        Reports count if they were recent when the search began, so that it asks no gateway twice.
        """
        if not self.several:
            return self.all[0]

        with self._lock:
            now = time.monotonic()
            for gateway in self.all:
                if gateway.is_down(now):
                    self._start_ping(gateway, now)

            in_turn = self.all[self._next:] + self.all[:self._next]
            candidates = [gateway for gateway in in_turn if gateway not in excluded]
            best = min(candidates, key=lambda g: (
                g.is_silent(now), g.level(began), g.lost, now < g.penalty_until,
                ordered and g.own_channel() is None, len(g.busy)))
            self._next = self.all.index(best) + 1
            return best

    def may_have_better(self, gateway: Gateway, excluded: Collection[Gateway], began: float) -> bool:
        """Reports whether choose would now return a gateway with a better standing."""
        if gateway.report == _GOOD:
            return False
        now = time.monotonic()
        others = [other for other in self.all if other not in excluded and not other.is_silent(now)]
        return any(other.level(began) < gateway.report for other in others)

    def should_leave(self, gateway: Gateway) -> bool:
        """Pings the gateway of a pipeline, or all if it is in trouble, and reports whether there is a better one."""
        if not self.several:
            return False
        now = time.monotonic()
        if gateway.report == _GOOD and gateway.has_report(now):
            return False

        with self._lock:
            for watched in [gateway] if gateway.report == _GOOD else self.all:
                self._start_ping(watched, now)
            return gateway.is_worse(self.all)

    def ping(self, channel: Channel) -> None:
        """Records the standing of a channel's gateway, or raises an RPCError."""
        report = channel.ping()
        with self._lock:
            self.answered(channel.gateway)
            channel.gateway.report = report
            channel.gateway.reported = time.monotonic()
            channel.gateway.silent_since = math.inf

    def take(self, gateway: Gateway) -> Channel:
        """Returns a channel for the caller alone, which may not be connected."""
        with self._lock:
            now = time.monotonic()
            free = (channel for channel in reversed(gateway.idle) if not channel.is_reserved(now))
            channel = gateway.own_channel() or next(free, None)
            if channel is None:
                channel = Channel(gateway, *self._settings)
            else:
                gateway.idle.remove(channel)
            gateway.busy.add(channel)
            return channel

    def reserve(self, channel: Channel) -> None:
        """Makes a channel the only one for the current thread's updates."""
        thread = threading.current_thread()
        if channel.updater is thread:
            return
        with self._lock:
            for gateway in self.all:
                earlier = gateway.own_channel()
                if earlier is not None:
                    earlier.updater = None
            channel.updater = thread

    def put(self, channel: Channel) -> None:
        """Takes back a channel."""
        gateway = channel.gateway
        channel.give_up = None
        lost = channel._socket is None
        reusable = not lost and not channel._waiting

        siblings: list[Channel] = []
        with self._lock:
            gateway.busy.discard(channel)
            if reusable and not self.closed and len(gateway.idle) < MAX_IDLE:
                channel.pooled = True
                channel.used_at = time.monotonic()
                gateway.idle.append(channel)
                return

            # A NAT forgets all idle sockets at once, and each of them would cost a call its timeout.
            if lost and channel.pooled:
                siblings = gateway.idle
                gateway.idle = []

        for unused in (channel, *siblings):
            unused.close()

    def answered(self, gateway: Gateway, succeeded: bool = False) -> None:
        """Records an answer, which may be an error."""
        with self._lock:
            gateway.heard = time.monotonic()
            if gateway.heard - gateway.silent_since >= PING_INTERVAL:
                gateway.penalty_until = -math.inf  # its absence explains the failures, and is over
            pinging = gateway.next_ping == math.inf and not gateway.has_report(gateway.heard)
            gateway.silent_since = gateway.heard if pinging else math.inf
            gateway.admitted = gateway.admitted or succeeded
            gateway.abandon_at = math.inf
            gateway.lost = False

    def failed(self, gateway: Gateway, began: float, lost: bool) -> None:
        """Records the failure of an attempt that began at some time. lost means that there was no answer."""
        with self._lock:
            now = time.monotonic()
            penalty = min(max(_PENALTY_FACTOR * (now - began), _MIN_PENALTY), _MAX_PENALTY)
            gateway.penalty_until = max(gateway.penalty_until, now + penalty)
            gateway.lost = gateway.lost or lost

    def unreachable(self, gateway: Gateway, began: float) -> None:
        """Records the failure of a new socket or a ping that began at some time."""
        with self._lock:
            self.failed(gateway, began, lost=True)
            gateway.silent_since = min(gateway.silent_since, max(began, gateway.heard))

    def should_abandon(self, gateway: Gateway) -> bool:
        """Pings a gateway for which a call waits, and reports whether it is silent while another one answers.

        If none answers, the fault may be on this side, and the caller would gain nothing.
        """
        with self._lock:
            now = time.monotonic()
            if now - gateway.heard >= PING_INTERVAL:
                self._start_ping(gateway, now)

            deadline = gateway.silent_since + SILENCE_LIMIT
            if now < deadline:
                return False

            for other in self.all:
                self._start_ping(other, now)
            if any(other.heard >= deadline for other in self.all):
                # If the network has just returned for all, the answers of this gateway are about to arrive, too.
                gateway.abandon_at = min(gateway.abandon_at, now + PING_INTERVAL)
            return now >= gateway.abandon_at

    def close(self) -> None:
        """Closes all sockets. It waits for the threads that are reading an answer."""
        with self._lock:
            self.closed = True
            channels = [channel for gateway in self.all for channel in (*gateway.idle, *gateway.busy)]
        for channel in channels:
            channel.close()

    def _start_ping(self, gateway: Gateway, now: float) -> None:
        """Pings a gateway in the background, unless that has just been done. The caller holds the lock."""
        if now >= gateway.next_ping and start_thread(lambda: self._ping(gateway)):
            gateway.next_ping = math.inf
            gateway.silent_since = min(gateway.silent_since, now)

    def _ping(self, gateway: Gateway) -> None:
        # The channel does not count as busy, so that close does not wait for it.
        with self._lock:
            channel = self.take(gateway)
            gateway.busy.discard(channel)
        try:
            channel.limit(SILENCE_LIMIT)
            channel.give_up = lambda: self.closed
            with contextlib.suppress(errors.RPCError):  # silent_since records the failure
                self.ping(channel)
        finally:
            self.put(channel)
            with self._lock:
                gateway.next_ping = time.monotonic() + PING_INTERVAL


def start_thread(function: Callable[[], None]) -> bool:
    """Runs a function in the background, and reports whether that is possible. It is not while Python exits."""
    try:
        threading.Thread(target=function, name="jubatus", daemon=True).start()
    except RuntimeError:
        return False
    return True
