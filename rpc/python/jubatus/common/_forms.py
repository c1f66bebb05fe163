"""Chooses between the present and the earlier form of a value, by what the model of a call has learned."""

import contextvars
import math
import re
import time
import warnings
import weakref
from typing import Any

from . import _earlier
from ._evidence import Evidence, without_indexes

# Another client can replace the model at any time, so its columns expire. Those of a wide model last longer.
_MIN_LIFETIME = 1.0  # seconds
_MAX_LIFETIME = 60.0
_LIFETIME_FACTOR = 50  # times the duration of get_columns

_MAX_CHOICES = 1 << 12  # that a cache keeps


class Unavailable(Exception):
    """A model cannot report its columns at the moment."""


class Call:
    """Within its with statement, data are converted for the model of a client. None stands for a new model."""

    _cache: _Cache | None = None  # set by the first value that has two forms

    def __init__(self, client: Any, present: bool = False) -> None:
        self._client = client
        self._present = present  # whether the model has only present forms, except that it may have pairs as arrays

    def __enter__(self) -> None:
        self._token = _call.set(self)

    def __exit__(self, *_: object) -> None:
        _call.reset(self._token)

    def wants_earlier(self, key: str, change: _earlier.Change) -> bool:
        if self._client is None or self._present and change.kind != _earlier.MAP:
            return False

        if self._cache is None:
            self._cache = _cache_of(self._client)
            self._cache.refresh(self._client)
        return self._cache.wants_earlier(key, change)


def wants_earlier(key: str, change: _earlier.Change) -> bool:
    """Reports whether the model of the current call has learned a value's earlier form. Warns if that is uncertain."""
    return _call.get().wants_earlier(key, change)


def forget(client: Any) -> None:
    """Drops the columns of a client's model, which the client has replaced."""
    _caches.pop(client, None)


class _Cache:
    """What a client knows about its model. Threads share it without a lock, so several may fetch the columns."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._expiry = -math.inf
        self._evidence: Evidence | None = None
        self._lacks_columns = False  # whether the model records none, as in edition 1
        self._choices: dict[tuple[str, _earlier.Change], bool] = {}  # those that follow from the evidence
        self._spellings: dict[str, bool] = {}  # the latest choice for each column of times

    def refresh(self, client: Any) -> None:
        """Fetches the columns if they have expired."""
        began = time.monotonic()
        if began < self._expiry:
            return

        if self._evidence is not None:
            self._expiry = began + _MIN_LIFETIME  # other threads use the previous columns meanwhile
        try:
            columns = client._columns()
        except Unavailable:
            self._expiry = began
            return
        self._evidence = None if columns is None else Evidence(columns)
        self._lacks_columns = columns is None
        self._choices = {}

        now = time.monotonic()
        lifetime = max(_LIFETIME_FACTOR * (now - began), _MIN_LIFETIME)
        self._expiry = now + min(lifetime, _MAX_LIFETIME)

    def wants_earlier(self, key: str, change: _earlier.Change) -> bool:
        choices = self._choices  # another thread may replace them
        earlier = choices.get((key, change))
        if earlier is None:
            earlier = self._choose(key, change)
            if len(choices) < _MAX_CHOICES:
                choices[key, change] = earlier
        return earlier

    def _choose(self, key: str, change: _earlier.Change) -> bool:
        evidence = self._evidence
        counts = None if evidence is None else evidence.counts(key, change)
        is_time = change.kind == _earlier.TIME
        if counts is None:
            # Where few times repeat, a model's list of frequent values is empty now and then.
            if is_time and without_indexes(key) in self._spellings:
                return self._spellings[without_indexes(key)]
            if not self._lacks_columns:
                _warn(key, "the model does not report that. It gets the form that clients send from 1.6.0 on")
            return False

        if counts.present and counts.earlier:
            _warn(key, "the model has both the present form and that of clients before 1.6.0. "
                       "It gets the one with more examples")
        earlier = counts.earlier > counts.present
        if is_time and len(self._spellings) < _MAX_CHOICES:
            self._spellings[without_indexes(key)] = earlier
        return earlier


def _cache_of(client: Any) -> _Cache:
    cache = _caches.get(client)
    if cache is None or cache.name != client.name:
        cache = _Cache(client.name)
        _caches[client] = cache
    return cache


def _warn(key: str, reason: str) -> None:
    column = re.split(r"[/\[]", key)[0]  # Python shows each text once, and nested keys can be countless
    warnings.warn('cannot tell in which form the values of %r were learned: %s. '
                  'See "Values with two forms" in docs/files.md' % (column, reason))


# The public methods that convert arguments do not take a client, so they find it here.
_call = contextvars.ContextVar("call", default=Call(None))

# The caches are not attributes of the clients, because those are pickled.
_caches: weakref.WeakKeyDictionary[Any, _Cache] = weakref.WeakKeyDictionary()
