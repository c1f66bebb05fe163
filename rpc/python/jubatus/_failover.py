"""Takes a call from gateway to gateway until it has a final result."""

import threading
import time
from typing import Any

from . import errors
from ._attempts import Attempts
from ._gateways import FRESH, PING_INTERVAL, Channel, Gateway, Gateways, start_thread
from .common.client import _kind
from .common.methods import _IDEMPOTENT
from .msgpack import _Packed
from .rpc import Future

PATIENCE = 0.75  # seconds for which a query or a new socket waits before another gateway is tried
# The share of its time for which a query waits if two servers have it already. The rest is for the case that both hang.
ANNOUNCED_SHARE = 0.75
PAUSES = (0.0, 0.05, 0.2, 0.8)  # between two rounds through all gateways


class Request:
    """A call on its way through the gateways. With a single gateway, it has one attempt."""

    def __init__(self, gateways: Gateways, method: str, args: Any, timeout: float) -> None:
        self.gateways = gateways
        self.method = method
        self.args = args
        self.idempotent = method in _IDEMPOTENT
        self.timeout = timeout
        self.left = timeout  # seconds; they pass only while the call waits
        self.error: Any = None
        self.result: Any = None
        self.retryable = False  # whether another attempt may help and can do no harm
        self.attempts: Attempts | None = None  # only of a prediction that may reach several gateways
        self.answered: int | None = None  # the id of the attempt that has the result
        self._attempt: int | None = None  # the id of the latest one
        self._tried: list[Gateway] = []  # in this round
        self._round = 0
        self._hedge: Hedge | None = None

    def follower(self, args: Any, gateway: Gateway) -> Request:
        """Returns the request of another call of the method, which has been sent to a gateway."""
        request = Request(self.gateways, self.method, args, self.timeout)
        request._tried.append(gateway)
        return request

    def connect(self) -> Channel:
        """Returns a connected channel for the next attempt, or raises the error of the last gateway."""
        began = time.monotonic()
        while True:
            channel = self._connect_any(began)
            if self.gateways.may_have_better(channel.gateway, self._tried, began):
                self.gateways.put(channel)
                self._tried.remove(channel.gateway)  # it is needed if the others do not answer
            elif channel.gateway.is_barred(self._tried):
                self.gateways.put(channel)
                if not self._advance():
                    raise errors.TransportError("the other gateways are cut off from their cluster")
            else:
                return channel

    def _connect_any(self, search_began: float) -> Channel:
        """Returns a channel to the most promising gateway that answers, whatever standing that reports."""
        while True:
            ordered = not self.idempotent or self.method == "predict"  # whose server will get its label
            gateway = self.gateways.choose(self._tried, search_began, ordered)
            self._tried.append(gateway)
            channel = self.gateways.take(gateway)
            began = time.monotonic()
            try:
                self._prepare(channel, began)
            except errors.RPCError:
                self.gateways.put(channel)
                self.gateways.unreachable(gateway, began)
                self.left -= time.monotonic() - began
                if not self._advance():
                    raise
            except BaseException:  # such as KeyboardInterrupt
                channel.close()
                self.gateways.put(channel)
                raise
            else:
                self.left -= time.monotonic() - began
                return channel

    def _prepare(self, channel: Channel, now: float) -> None:
        """Connects a channel, and pings its gateway if the report is old, or the call could not leave it again."""
        if not self.gateways.several:
            channel.limit(self.left)
            if channel._socket is None:
                channel.connect()
            return

        channel.limit(min(self._connect_limit(channel.gateway, now), self.left))
        channel.connect()
        first_try_of_query = self.idempotent and len(self._tried) == 1
        fresh = now - channel.gateway.heard < FRESH and not channel.gateway.lost
        if not channel.gateway.has_report(now) or not (first_try_of_query or fresh):
            self.gateways.ping(channel)

    def _connect_limit(self, gateway: Gateway, now: float) -> float:
        """Returns how long to wait for a new socket or a ping."""
        refused = self.error is not None and not isinstance(self.error, errors.RPCError)
        if refused and gateway.is_down(now):
            return PING_INTERVAL  # the gateway that has answered is likely to recover sooner
        return self._patience() * 2.0 ** self._round  # it grows in case the network is slow

    def _patience(self) -> float:
        return min(PATIENCE, self.timeout / len(self.gateways.all))

    def _advance(self) -> bool:
        """Reports whether there can be another attempt, and pauses if that begins a new round."""
        if not self.gateways.several or self.gateways.closed or self.left <= 0:
            return False
        if len(self._tried) < len(self.gateways.all):
            return True
        if self._round == len(PAUSES) or self.left <= PAUSES[self._round]:
            return False

        time.sleep(PAUSES[self._round])
        self.left -= PAUSES[self._round]
        self._round += 1
        self._tried = []
        return True

    def send(self, channel: Channel, may_hedge: bool) -> Future:
        """Begins an attempt. A failure of the socket becomes the error of the future."""
        if not self._tried:
            self._tried.append(channel.gateway)
        self.watch(channel, may_hedge)
        if not self.idempotent:
            self.gateways.reserve(channel)

        args = self.args
        if self.attempts is not None:
            self._attempt = self.attempts.begin()
            args = _Packed([self.attempts.packed_args(self._attempt)])
        try:
            return channel.send_request(self.method, args)
        except errors.RPCError as error:
            if not self.gateways.several:
                raise
            future = Future(channel)
            future.set(error)
            return future

    def watch(self, channel: Channel, may_hedge: bool) -> None:
        """Makes a channel wait no longer than this call should. A hedge that wins fails all calls of the channel."""
        channel.limit(self.left)
        if self.gateways.several:
            began = time.monotonic()
            channel.give_up = lambda: self._gives_up(channel, time.monotonic() - began, may_hedge)

    def _hedge_delay(self, channel: Channel) -> float:
        """Returns how long a query waits before another gateway gets it, too."""
        if channel.announced and channel.gateway.is_sound(time.monotonic()):
            return max(self._patience(), ANNOUNCED_SHARE * self.left)
        return self._patience()

    def _gives_up(self, channel: Channel, waited: float, may_hedge: bool) -> bool:
        gateway = channel.gateway

        # A slow attempt continues beside its hedge, because it may be healthy.
        if may_hedge and self._hedge is None and waited >= self._hedge_delay(channel):
            self._hedge = Hedge(self, gateway, self.left - waited)
        if may_hedge and self._hedge is not None and self._hedge.won.is_set():
            return True
        return waited >= PING_INTERVAL and self.gateways.should_abandon(gateway)

    def receive(self, channel: Channel, future: Future, may_hedge: bool) -> bool:
        """Waits for the end of an attempt, and reports whether its gateway has failed."""
        began = time.monotonic()
        try:
            if future._client is not None:
                self.watch(channel, may_hedge)
                future.join()
        finally:
            hedge = self._hedge
            self._hedge = None
            if hedge is not None:
                hedge.canceled.set()

        self.error = future.error
        self.result = future.result
        if not self.gateways.several:
            return False

        self.left -= time.monotonic() - began
        failed = self._judge(channel, began)
        self.answered = None if failed else self._attempt
        if failed and hedge is not None and hedge.won.is_set():
            self.answered = hedge.answered
            self.error = hedge.error
            self.result = hedge.result
            self.retryable = False
        return failed

    def _judge(self, channel: Channel, began: float) -> bool:
        """Applies the table of outcomes to an attempt, and reports whether its gateway has failed."""
        lost = isinstance(self.error, errors.RPCError)
        if lost:
            kind = "unavailable" if self.error is channel.connect_error else "lost"
        else:
            self.gateways.answered(channel.gateway, succeeded=self.error is None)
            kind = "" if self.error is None else _kind(str(errors.RPCError(self.error)))

        failed = kind in ("unavailable", "lost", "timeout")
        if failed:
            self.gateways.failed(channel.gateway, began, lost)
        self.retryable = failed and (self.idempotent or kind == "unavailable")
        return failed

    def retry(self) -> None:
        """Makes further attempts until the result is final, or the rounds or the time are used up."""
        while self.retryable and self._advance():
            try:
                channel = self.connect()
            except errors.RPCError:
                return  # the error of the last attempt says more
            try:
                self.receive(channel, self.send(channel, self.idempotent), self.idempotent)
            finally:
                self.gateways.put(channel)


class Hedge(Request):
    """A copy of a slow query, which a thread takes once through the other gateways."""

    def __init__(self, query: Request, slow: Gateway, left: float) -> None:
        super().__init__(query.gateways, query.method, query.args, query.timeout)
        self.attempts = query.attempts
        self.left = left
        self.retryable = True
        self.won = threading.Event()
        self.canceled = threading.Event()
        self._tried = [slow]
        start_thread(self._run)

    def _run(self) -> None:
        self.retry()
        if not self.retryable:
            self.won.set()

    def _advance(self) -> bool:
        untried = len(self._tried) < len(self.gateways.all)
        return untried and not self.canceled.is_set() and super()._advance()

    def _gives_up(self, channel: Channel, waited: float, may_hedge: bool) -> bool:
        return self.canceled.is_set() or super()._gives_up(channel, waited, may_hedge=False)

    def _judge(self, channel: Channel, began: float) -> bool:
        return not self.canceled.is_set() and super()._judge(channel, began)
