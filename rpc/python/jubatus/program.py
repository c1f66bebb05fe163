"""Servers that this process starts for itself."""

import json
import os
import shutil
from typing import Any, Dict, Iterable, List, Mapping, Optional, Type, TypeVar, Union

from . import _installed, _locks, _pool, _process
from ._modelfile import Path as _Path
from .common.client import ClientBase
from .errors import Error
from .rpc import Address, Client
from .services import Services

_Service = TypeVar("_Service", bound=ClientBase)


class StartError(Error):
    """A program could not be started."""


def local(config: Union[Mapping[str, Any], _Path], *options: str, program: Optional[_Path] = None,
          timeout: float = 10) -> "Local":
    """Returns services that run on this machine, for this process alone.

    config is the configuration: a dictionary, JSON text or the name of a file.
    It can also be the name of a model file, which the service then starts with.
    The first use of a service, such as local(config).classifier, starts its
    program on a free port. It ends with close, with a with statement, or with
    this process. options are further options of the program.

    program is the path of the program jubatus. Without it, the environment
    variable JUBATUS_PROGRAM names it, or it is that of a platform wheel, or it
    is found in PATH.
    """
    return Local(config, options, program, timeout)


class Local(Services):
    """Services of programs that end with this object."""

    def __init__(self, config: Union[Mapping[str, Any], _Path], options: Iterable[str], program: Optional[_Path],
                 timeout: float) -> None:
        self._config = config
        self._options = options
        self._path = program
        self._timeout = timeout
        self._programs: Dict[str, Program] = {}

    def _service(self, kind: Type[_Service]) -> _Service:
        with _locks.of(self):
            if kind.SERVICE not in vars(self):  # another thread may have been first
                program = Program(kind.SERVICE, self._config, self._options, self._path)
                client: Client = _pool.Pool([program.address], self._timeout)
                service = kind.on(client, "")
                service.program = program  # type: ignore # which must not end before the client
                vars(self)[kind.SERVICE] = service
                self._programs[kind.SERVICE] = program
            return vars(self)[kind.SERVICE]

    def close(self) -> None:
        """Ends the programs."""
        with _locks.of(self):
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

    def __init__(self, service: str, config: Union[Mapping[str, Any], _Path], options: Iterable[str] = (),
                 path: Optional[_Path] = None) -> None:
        command = find(service, path) + ["--listen_addr", _process.HOST, "--timeout", "0", *options]
        with _process.TemporaryFolder() as folder:
            file = _file(config, folder)
            command += ["--model_file" if _is_model(file) else "--configpath", file]
            try:
                self._process, address = _process.start(command)
            except _process.Ended as ended:
                raise StartError("the program has ended:\n%s" % ended) from None
            except OSError as error:
                raise StartError("cannot run %s: %s. %s" % (command[0], error.strerror, _installed.ADVICE)) from error
        self.address: Address = address
        self.stop = self._process.stop


def _is_model(name: str) -> bool:
    try:
        with open(name, "rb") as file:
            return file.read(8) == b"jubatus\0"
    except OSError:  # which the program reports
        return False


def find(service: str, path: Optional[_Path] = None) -> List[str]:
    """Returns the command that starts the program of a service."""
    command = "juba" + service
    path = path or os.environ.get("JUBATUS_PROGRAM") or _installed.program()
    if path:
        return [os.fspath(path), command]
    path = shutil.which(command)
    if path:
        return [path]
    raise StartError("neither jubatus nor %s is in PATH. %s" % (command, _installed.ADVICE))


def _run(path: Optional[_Path], *arguments: str) -> bytes:
    """Runs a command of the program jubatus, and returns its output."""
    file, *command = find("classifier", path)
    name = file if command else "jubatus"  # the name of a link would select its command
    try:
        return _process.output([name, *arguments], file)
    except (_process.Ended, OSError) as error:
        raise StartError("cannot run %s %s: %s. %s" % (file, arguments[0], error, _installed.ADVICE)) from None


def _file(config: Union[Mapping[str, Any], _Path], folder: str) -> str:
    """Returns the name of a file with the configuration."""
    if isinstance(config, os.PathLike):
        return os.fspath(config)
    if isinstance(config, str) and not config.lstrip().startswith("{"):
        return config
    name = os.path.join(folder, "config.json")
    with open(name, "w", encoding="utf-8") as file:
        file.write(config if isinstance(config, str) else json.dumps(config, indent=2))
    return name
