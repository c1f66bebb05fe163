"""The model of an estimator. It lives in a server, but a fork gets a copy, as of any other object."""

import contextlib
import os
import tempfile
import threading
import weakref
from collections.abc import Iterator
from typing import Any

from . import _locks, _pool, _process
from ._modelfile import Path
from .common.client import ClientBase
from .errors import Error, TransportError
from .program import Program


class Model:
    """A model whose server starts at the first call, and ends with this object. Threads can share it."""

    def __init__(self, service: type[ClientBase], config: Any, content: bytes | None = None) -> None:
        """config is as for jubatus.local. content is that of a model file, and takes precedence."""
        self._service = service
        self._config = config
        self._content = content  # None unless it is up to date
        self._program: Program | None = None
        self._client: Any = None
        self._datadir = ""  # that of the running server
        self._unfinished: set[str] = set()  # the ids of saves whose files may still be in _datadir

    def client(self, program: Path | None) -> Any:
        """Returns a client for queries. program is the path for starting the server, as for jubatus.local."""
        if not self._has_own_server():
            with _locks.of(self):
                if not self._has_own_server():
                    self._start(program)
        self._check_running()
        return self._client

    @contextlib.contextmanager
    def updating(self, program: Path | None) -> Iterator[Any]:
        """Yields a client for updates. Copies and forks wait for the with statement."""
        with _locks.of(self):
            client = self.client(program)
            self._content = None
            try:
                yield client
            finally:
                self._content = None  # a signal handler may have forked meanwhile

    @contextlib.contextmanager
    def separate_client(self) -> Iterator[Any]:
        """Yields a client of the running server that shares no lock with a call that a signal has interrupted."""
        assert self._program is not None
        with contextlib.closing(_pool.Pool([self._program.address], 0)) as connection:
            yield self._service.on(connection, "")

    def content(self) -> bytes:
        """Returns the model as the content of a file."""
        with _locks.of(self):
            if self._content is not None:
                return self._content
            self._check_running()
            os.makedirs(self._datadir, 0o700, exist_ok=True)  # a job's TMPDIR may be removed before its model

            save_id = "estimator-" + os.urandom(8).hex()
            self._unfinished.add(save_id)
            with self.separate_client() as client:
                path, = client.save(save_id).values()
            try:
                with open(path, "rb") as file:
                    return file.read()
            finally:
                os.remove(path)
                self._unfinished.discard(save_id)

    def copy_on_fork(self) -> None:
        """Gives future forks the model as it is then, even if this process later changes it or ends."""
        with _locks.of(_copied):
            _copied.add(self)

    def close(self) -> None:
        """Ends the server, unless it is that of a parent process."""
        if self._program is not None and self._has_own_server():
            self._client.get_client().close()
            self._program.stop()
            self._remove_unfinished()

    def __del__(self) -> None:
        self.close()

    def _remove_unfinished(self) -> None:
        """Removes the files of interrupted saves, which the server has continued to write."""
        while self._unfinished:
            save_id = self._unfinished.pop()
            with contextlib.suppress(OSError):
                for name in os.listdir(self._datadir):
                    if save_id in name:
                        os.remove(os.path.join(self._datadir, name))

    def _has_own_server(self) -> bool:
        return self._program is not None and not self._program._process.inherited()

    def _check_running(self) -> None:
        """Raises an error if the server has ended, because another one may have its port by now."""
        if self._program is not None and self._has_own_server():
            code = self._program._process.child.poll()
            if code is not None:
                raise TransportError("the estimator's server has ended with code %d, so its model is lost" % code)

    def _start(self, path: Path | None) -> None:
        with _process.TemporaryFolder() as folder:
            config = self._config
            # A fork by C code has no content, and so asks its parent's server now.
            if self._content is not None or self._program is not None:
                config = os.path.join(folder, "model.jubatus")
                with open(config, "wb") as file:
                    file.write(self.content())
            datadir = tempfile.gettempdir()
            program = Program(self._service.SERVICE, config, ["--datadir", datadir], path)

        self._datadir = datadir
        self._unfinished = set()  # a fork must not remove the files of its parent
        self._client = self._service.on(_pool.Pool([program.address], 0), "")
        self._program = program
        self._content = None


_copied: weakref.WeakSet[Model] = weakref.WeakSet()
_forking = threading.local()  # its attribute locks has those that the thread holds for its fork


def _before_fork() -> None:
    """Saves the models that have changed, and keeps them from changing until the fork is done."""
    locks = _forking.locks = contextlib.ExitStack()
    locks.enter_context(_locks.of(_copied))
    for model in list(_copied):
        locks.enter_context(_locks.of(model))
        with contextlib.suppress(Error, OSError):  # the fork tries again if it uses the model, and gets the error
            model._content = model.content()


def _after_fork() -> None:
    vars(_forking).pop("locks", contextlib.ExitStack()).close()


# Python calls this before the hook of _process, which is the order in which Model takes the locks, too.
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork)
