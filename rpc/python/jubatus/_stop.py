"""The attribute stop of a Program."""

import weakref
from typing import Any, Callable, Dict, List, Optional, Tuple

from ._process import Process

_Registration = Tuple[Any, Callable[[Process], None], Tuple[Process], Dict[str, Any]]

_detached: List[Process] = []  # a Process would end without a reference


class Stop:
    """Ends a server when it is called. It has the interface of weakref.finalize.

    A real finalizer would do nothing in late handlers of atexit, and would run before a __del__ that saves the model.
    """

    def __init__(self, owner: object, process: Process) -> None:
        self._owner = weakref.ref(owner)
        self._process = process
        self._atexit = True

    def __call__(self, _: object = None) -> None:
        if self.alive:
            self._process.stop()

    @property
    def alive(self) -> bool:
        """Whether the server has been neither stopped nor detached."""
        return self._process._running and self._process not in _detached

    @property
    def atexit(self) -> bool:
        """Has no effect, because a server always ends with this process."""
        return self.alive and self._atexit

    @atexit.setter
    def atexit(self, value: bool) -> None:
        self._atexit = bool(value)

    def peek(self) -> Optional[_Registration]:
        """Returns the owner, and the function that ends the server with its arguments, or None unless alive."""
        return (self._owner(), Process.stop, (self._process,), {}) if self.alive else None

    def detach(self) -> Optional[_Registration]:
        """Is like peek, and lets the server outlive its owner."""
        registration = self.peek()
        if registration is not None:
            _detached.append(self._process)
        return registration
