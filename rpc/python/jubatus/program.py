"""Servers that this process starts for itself."""

import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
import weakref
from typing import IO, Any, Dict, Iterable, List, Mapping, Optional, Type, TypeVar, Union

from . import _pool
from .common.client import ClientBase
from .errors import Error
from .rpc import Address, Client
from .services import Services

_Service = TypeVar("_Service", bound=ClientBase)

# Runs a program until standard input ends, which it does when this process
# closes the pipe or has itself ended, for whatever reason.
_UNTIL_EOF = """
exec 3<&0
"$@" </dev/null 3<&- & program=$!
{ read -r _ <&3; kill $program; } & watch=$!
exec 3<&-
wait $program
kill $watch 2>/dev/null
"""


class StartError(Error):
    """A program could not be started."""


def local(config: Union[Mapping[str, Any], str], *options: str, program: Optional[str] = None,
          timeout: float = 10) -> "Local":
    """Returns services that run on this machine, for this process alone.

    config is the configuration: a dictionary, JSON text or the name of a file.
    It can also be the name of a model file, which the service then starts with.
    The first use of a service, such as local(config).classifier, starts its
    program on a free port. It ends with close, with a with statement, or with
    this process. options are further options of the program.

    program is the path of the program jubatus. Without it, the environment
    variable JUBATUS_PROGRAM names it, or it is found in PATH.
    """
    return Local(config, options, program, timeout)


class Local(Services):
    """Services of programs that end with this object."""

    def __init__(self, config: Union[Mapping[str, Any], str], options: Iterable[str], program: Optional[str],
                 timeout: float) -> None:
        self._config = config
        self._options = options
        self._path = program
        self._timeout = timeout
        self._programs: Dict[str, Program] = {}

    def _service(self, kind: Type[_Service]) -> _Service:
        program = Program(kind.SERVICE, self._config, self._options, self._path)
        self._programs[kind.SERVICE] = program
        client: Client = _pool.Pool([program.address], self._timeout)
        service = kind.on(client, "")
        service.program = program  # type: ignore # which must not end before the client
        return service

    def close(self) -> None:
        """Ends the programs."""
        while self._programs:
            service, program = self._programs.popitem()
            vars(self).pop(service).get_client().close()
            program.stop()

    def __enter__(self) -> "Local":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()


class Program:
    """A running server. It ends with this object."""

    def __init__(self, service: str, config: Union[Mapping[str, Any], str], options: Iterable[str] = (),
                 path: Optional[str] = None) -> None:
        self.address = Address("127.0.0.1", _free_port())
        command = find(service, path) + [
            "--listen_addr", self.address.host, "--rpc-port", str(self.address.port), "--timeout", "0", *options]
        with tempfile.TemporaryDirectory(prefix="jubatus-") as folder, tempfile.TemporaryFile() as log:
            file = _file(config, folder)
            command += ["--model_file" if _is_model(file) else "--configpath", file]
            # In a session of its own it does not receive the signal of Ctrl-C.
            process = subprocess.Popen(["sh", "-c", _UNTIL_EOF, "sh"] + command, stdin=subprocess.PIPE,
                                       stdout=log, stderr=log, start_new_session=True)
            self.stop = weakref.finalize(self, _stop, process)
            _processes.add(process)
            self._await(process, log)

    def _await(self, process: subprocess.Popen, log: IO[bytes]) -> None:
        """Waits until the program answers."""
        while process.poll() is None:
            try:
                self.address.socket(1).close()
                return
            except OSError:
                time.sleep(0.005)
        self.stop()
        log.seek(0)
        text = log.read().decode("utf-8", "replace")
        raise StartError("the program has ended:\n" + text[max(text.rfind(" FATAL "), 0):].strip())


def _stop(process: subprocess.Popen) -> None:
    assert process.stdin is not None
    process.stdin.close()
    process.wait()


_processes: "weakref.WeakSet[subprocess.Popen]" = weakref.WeakSet()


def _forked() -> None:
    """Closes a new process's copies of the pipes, which would keep the programs of its parent running."""
    for process in list(_processes):
        assert process.stdin is not None
        process.stdin.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forked)


def _is_model(name: str) -> bool:
    try:
        with open(name, "rb") as file:
            return file.read(8) == b"jubatus\0"
    except OSError:  # which the program reports
        return False


def find(service: str, path: Optional[str] = None) -> List[str]:
    """Returns the command that starts the program of a service."""
    command = "juba" + service
    path = path or os.environ.get("JUBATUS_PROGRAM") or shutil.which("jubatus")
    if path:
        return [path, command]
    path = shutil.which(command)
    if path:
        return [path]
    raise StartError("neither jubatus nor %s is in PATH; "
                     "JUBATUS_PROGRAM or the argument program can name the program's file" % command)


def _file(config: Union[Mapping[str, Any], str], folder: str) -> str:
    """Returns the name of a file with the configuration."""
    if isinstance(config, os.PathLike):
        return os.fspath(config)
    if isinstance(config, str) and not config.lstrip().startswith("{"):
        return config
    name = os.path.join(folder, "config.json")
    with open(name, "w", encoding="utf-8") as file:
        file.write(config if isinstance(config, str) else json.dumps(config, indent=2))
    return name


def _free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]
