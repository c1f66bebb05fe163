"""Locks for objects that are pickled, copied and inherited by forks, and so cannot have one as an attribute."""

import os
import threading
import weakref

_guard = threading.RLock()
_in_use: weakref.WeakValueDictionary[int, threading.RLock] = weakref.WeakValueDictionary()


def of(owner: object) -> threading.RLock:
    """Returns the lock of an object. It is reentrant, because a signal handler may interrupt its holder."""
    with _guard:
        return _in_use.setdefault(id(owner), threading.RLock())


def _forked() -> None:
    """Frees a new process from the locks of its parent's threads."""
    global _guard
    _guard = threading.RLock()
    _in_use.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forked)
