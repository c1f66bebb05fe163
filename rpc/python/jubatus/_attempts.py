"""Discards the predictions that hedges and retries leave on servers, which would learn them with a default label.

Each attempt of predict carries an id. The Go package rpc/wire/attemptid describes the protocol.
"""

import os
import threading
from collections.abc import Callable

from ._gateways import start_thread

METHOD = "discard_predictions"
_PER_CALL = 1024  # ids that a gateway accepts
_WAITING = 1 << 16  # ids for each model; further ones are dropped
_FLUSH = 0.5  # seconds for which a client that ends waits for the delivery


class Outbox:
    """Sends ids in the background. send takes the name of a model and some ids, and retries by itself."""

    def __init__(self, send: Callable[[str, list[int]], None]) -> None:
        self._send = send
        self._lock = threading.RLock()  # a signal handler may call predict, too
        self._waiting: dict[str, list[int]] = {}
        self._idle = threading.Event()
        self._idle.set()

    def add(self, model: str, ids: list[int]) -> None:
        """Queues ids without waiting."""
        with self._lock:
            waiting = self._waiting.setdefault(model, [])
            waiting.extend(ids[:_WAITING - len(waiting)])
            if self._idle.is_set():
                self._idle.clear()
                if not start_thread(self._deliver):
                    self._idle.set()

    def flush(self) -> None:
        """Waits a moment until all ids are delivered."""
        self._idle.wait(_FLUSH)

    def _deliver(self) -> None:
        while True:
            with self._lock:
                if not self._waiting:
                    self._idle.set()
                    return
                model, ids = self._waiting.popitem()

            for start in range(0, len(ids), _PER_CALL):
                self._send(model, ids[start:start + _PER_CALL])


class Attempts:
    """The attempts of one call of predict, also those of its hedge."""

    def __init__(self, outbox: Outbox, model: str, packed_args: bytes) -> None:
        self._outbox = outbox
        self._model = model
        self._packed_args = packed_args
        self._lock = threading.Lock()
        self._begun: list[int] = []
        self._ended = False

    def begin(self) -> int:
        """Returns the id of another attempt. Its last byte is left to the gateway."""
        attempt = max(int.from_bytes(os.urandom(7), "big"), 1) << 8
        with self._lock:
            self._begun.append(attempt)
            late = self._ended
        if late:  # a hedge has not noticed yet that the call has its result
            self._outbox.add(self._model, [attempt])
        return attempt

    def packed_args(self, attempt: int) -> bytes:
        """Returns the call's arguments with an id as a further one. Their number is in the first byte."""
        return bytes([self._packed_args[0] + 1]) + self._packed_args[1:] + b"\xb8attempt:%016x" % attempt

    def end(self, used: int | None) -> None:
        """Discards all attempts but the one whose answer the caller gets."""
        with self._lock:
            self._ended = True
            unused = [attempt for attempt in self._begun if attempt != used]
        if unused:
            self._outbox.add(self._model, unused)
