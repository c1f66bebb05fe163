"""A client that gives each thread a socket of its own, to one of several gateways."""

import atexit
import collections
import functools
import math
import os
import threading
import time
import weakref
from collections.abc import Callable, Sequence
from typing import Any

from . import _attempts, errors
from ._failover import Request
from ._gateways import Channel, Gateways
from .msgpack import _Packed, packb
from .rpc import TLS, Address, Client, Future

SIZE = 64  # threads that can have calls in progress
_MAX_FOLLOWERS = 63  # of one call. The gateway's health is not checked between them


class Pool(Client):
    """A Client whose threads do not wait for each other. It is pickled as its settings."""

    def __init__(self, addresses: Sequence[Address], timeout: float | None, tls: TLS | None = None,
                 token: str | None = None) -> None:
        super().__init__(addresses[0], timeout, tls=tls, token=token)
        self.addresses = list(addresses)
        self._reset()
        _pools.add(self)

    def _reset(self) -> None:
        self._gateways = Gateways(self.addresses, self._timeout, self._tls, self._token)
        self._discards = _attempts.Outbox(functools.partial(_discard, self._gateways))
        self._slots = Slots(SIZE)
        self._pipelines: dict[threading.Thread, Pipeline] = {}  # those with unfinished calls

    def __reduce__(self) -> tuple[Any, ...]:
        return Pool, (self.addresses, self._timeout, self._tls, self._token)

    def connect(self) -> None:
        """Raises an error unless a gateway can be reached."""
        request = self._request("", ())
        channel = request.connect()
        try:
            channel.connect()
        finally:
            request.gateways.put(channel)

    def send_request(self, method: str, args: Any) -> Future:
        request = self._request(method, args)
        pipeline = self._pipelines.get(threading.current_thread())
        nested = pipeline is not None and pipeline.interrupted()
        call = None if pipeline is None or nested else pipeline.send(request)
        while call is None:
            call = self._new_pipeline(request, nested).send(request)
        return call

    def notify(self, method: str, *args: Any) -> None:
        """Calls the method without an answer."""
        request = self._request(method, args)
        pipeline = self._pipelines.get(threading.current_thread())
        if pipeline is None or not pipeline.notify(method, args):
            self._new_pipeline(request).notify(method, args)

    def close(self) -> None:
        """Closes the sockets. Calls without an answer fail, and the next one connects again."""
        self._discards.flush()
        with self._lock:
            gateways = self._gateways
            self._reset()
        gateways.close()

    def _request(self, method: str, args: Any) -> Request:
        # The arguments are packed once, because the caller may change them before a retry.
        packed = packb(args)
        request = Request(self._gateways, method, _Packed([packed]), self._timeout or math.inf)
        if method == "predict" and self._gateways.several and 2 <= len(args) < 15:
            request.attempts = _attempts.Attempts(self._discards, args[0], packed)
        return request

    def _new_pipeline(self, request: Request, nested: bool = False) -> Pipeline:
        """Returns the thread's next pipeline. A nested one is for a single call, and does not replace the thread's."""
        thread = threading.current_thread()
        slots = self._slots
        pipelines = {} if nested else self._pipelines

        def release() -> None:
            pipelines.pop(thread, None)
            slots.release()

        # A thread that has ended without waiting for its calls would keep its slot forever.
        if len(pipelines) >= SIZE:
            for owner, orphan in pipelines.copy().items():
                if not owner.is_alive():
                    orphan.drain()

        began = time.monotonic()
        if not slots.acquire(self._timeout):
            raise errors.TimeoutError("all %d sockets were in use for %g seconds" % (SIZE, request.timeout))
        request.left -= time.monotonic() - began

        try:
            channel = request.connect()
        except BaseException:
            slots.release()
            raise
        pipeline = Pipeline(request.gateways, channel, release)
        pipelines[thread] = pipeline
        return pipeline


_DISCARD_TIMEOUT = 10.0  # seconds


def _discard(gateways: Gateways, model: str, attempts: list[int]) -> None:
    """Takes ids to any gateway. They are lost if none answers in time."""
    request = Request(gateways, _attempts.METHOD, [model, attempts], _DISCARD_TIMEOUT)
    request.idempotent = True
    request.retryable = True
    request.retry()


class Slots:
    """A semaphore in which a thread that releases a slot does not overtake those that wait."""

    def __init__(self, size: int) -> None:
        self._free = threading.Semaphore(size)
        self._turnstile = threading.Lock()

    def acquire(self, timeout: float | None) -> bool:
        began = time.monotonic()
        with self._turnstile:  # whose holder began earlier, and has the same timeout
            left = None if timeout is None else max(began + timeout - time.monotonic(), 0)
            return self._free.acquire(timeout=left)

    def release(self) -> None:
        self._free.release()


class Pipeline:
    """The unfinished calls of one thread. They share a socket and finish in order, which keeps updates in order."""

    def __init__(self, gateways: Gateways, channel: Channel, release: Callable[[], None]) -> None:
        self._release = release
        self._ended = False
        self._gateways = gateways
        self._channel = channel
        self._lock = threading.RLock()  # any thread may wait for a call
        self._pid = os.getpid()
        self._calls: collections.deque[Call] = collections.deque()
        self._only_queries = True
        self._failed = False  # whether the gateway has failed a call
        self._retries = True
        self._reader: int | None = None  # the id of the thread that waits for an answer

    def interrupted(self) -> bool:
        """Reports whether the caller has interrupted its own thread's wait for an answer, as a signal handler does."""
        return self._reader == threading.get_ident()

    def send(self, request: Request) -> Call | None:
        """Begins a call, or returns None if the pipeline has ended."""
        with self._lock:
            leaving = bool(self._calls) and self._gateways.should_leave(self._channel.gateway)
            if leaving or self._failed or self._channel._socket is None:
                self._recover()
            if self._ended:
                return None

            self._only_queries = self._only_queries and request.idempotent
            try:
                began = time.monotonic()
                future = request.send(self._channel, self._only_queries)
                if future.error is not None:
                    request.left -= time.monotonic() - began
                call = Call(self, self._channel, request, future)
                self._calls.append(call)
                return call
            finally:
                self._end_if_empty()

    def follow(self, leader: Call, method: bytes, args: bytes) -> Follower | None:
        """Begins a call of the leader's method, or returns None if that needs a request of its own."""
        with self._lock:
            is_last = bool(self._calls) and self._calls[-1] is leader
            if not is_last or self._failed or self._reader is not None:
                return None
            follower = Follower(self._channel, leader, args)
            if not self._channel.append(method + args, follower):
                return None
            leader.followers.append(follower)
            return follower

    def notify(self, method: str, args: Any) -> bool:
        """Sends a call without an answer, or returns False if the pipeline has ended."""
        with self._lock:
            if self._ended:
                return False
            try:
                self._channel.notify(method, *args)
            finally:
                self._end_if_empty()
            return True

    def flush(self, call: Call) -> None:
        """Sends the requests now."""
        with self._lock:
            began = time.monotonic()
            try:
                call.attempt._start(1)
            except errors.RPCError:  # which the attempt has, too
                call.request.left -= time.monotonic() - began
                if not self._gateways.several:
                    self.wait(call)
                    raise

    def wait(self, call: Call) -> None:
        """Finishes a call, and those before it."""
        if os.getpid() != self._pid:
            call._callback = None
            call.set(errors.TransportError("the call belongs to the process before the fork"))
            return
        with self._lock:
            while call._client is not None:
                self._finish_first()

    def drain(self) -> None:
        """Finishes all calls, unless another thread is doing that."""
        if self._lock.acquire(blocking=False):
            try:
                while self._calls:
                    self._finish_first()
            finally:
                self._lock.release()

    def _recover(self) -> None:
        """Finishes the calls before a change of the gateway, because a new call would overtake them.

        If no gateway takes them, it raises an error for the new call, which would only add its own timeout.
        """
        hopeful = self._retries
        while self._calls:
            self._finish_first()
        if hopeful and not self._retries:
            raise errors.TransportError("the call was not sent, because no gateway has executed an earlier one")

    def _finish_first(self) -> None:
        call = self._calls[0]
        request = call.request
        try:
            self._reader = threading.get_ident()
            self._settle(request, call.attempt)
            for follower in call.followers:
                if follower._client is not None or follower.error is not None:
                    self._settle_follower(request, follower)
        finally:
            call.followers = []
            self._calls.popleft()
            self._end_if_empty()
            self._reader = None
            call.set(request.error, request.result)

    def _settle_follower(self, leader: Request, follower: Follower) -> None:
        request = leader.follower(_Packed([follower.args]), self._channel.gateway)
        self._settle(request, follower)
        follower.set(request.error, request.result)

    def _settle(self, request: Request, attempt: Future) -> None:
        """Waits for the first attempt of a request, and makes further ones until its result is final."""
        try:
            if request.receive(self._channel, attempt, self._only_queries):
                self._failed = True
            if self._retries:
                request.retry()
        except BaseException:  # such as KeyboardInterrupt
            self._retries = False
            self._channel.close()
            request.error = errors.TransportError("the connection was closed")
            raise
        finally:
            # If no gateway could help this call, the later ones must neither overtake it nor add their timeouts.
            if request.retryable:
                self._retries = False
            if request.attempts is not None:
                request.attempts.end(request.answered)

    def _end_if_empty(self) -> None:
        if not self._ended and not self._calls:
            self._ended = True
            self._gateways.put(self._channel)
            self._release()


class Call(Future):
    """The final answer to a call, after any retries."""

    def __init__(self, pipeline: Pipeline, channel: Channel, request: Request, attempt: Future) -> None:
        super().__init__(channel)
        self.request = request
        self.attempt = attempt  # the first one
        self.followers: list[Follower] = []
        self._pipeline = pipeline

    def _follow(self, method: bytes, args: bytes) -> Future | None:
        if self.request.attempts is not None or len(self.followers) == _MAX_FOLLOWERS:
            return None
        return self._pipeline.follow(self, method, args)

    def _start(self, timeouts: int) -> None:
        if timeouts > 1:
            self.request.left += (timeouts - 1) * self.request.timeout
        self._pipeline.flush(self)

    def join(self) -> None:
        """Waits for the answer."""
        if self._client is not None:
            self._pipeline.wait(self)


class Follower(Future):
    """A call that is sent and finished with the one before it. It gets a Request only if it is late or fails."""

    _reads_ahead = True

    def __init__(self, channel: Channel, leader: Call, args: bytes) -> None:
        super().__init__(channel)
        self.args = args
        self._leader = leader

    def get(self) -> Any:
        self._leader.join()  # until then, an error is only that of the first attempt
        return super().get()


_pools: weakref.WeakSet[Pool] = weakref.WeakSet()


def _forked() -> None:
    """Frees the pools of a new process from its parent's threads. The module rpc has closed their sockets."""
    for pool in list(_pools):
        pool._reset()


@atexit.register
def _flush() -> None:
    for pool in list(_pools):
        pool._discards.flush()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forked)
