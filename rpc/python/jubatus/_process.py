"""Starts servers that belong to this process, and end with it."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import weakref
from typing import IO

from .rpc import Address

HOST = "127.0.0.1"
_ATTEMPTS = 5  # to start a server

# What the program prints if a wrapper script has replaced its standard input.
_NOT_OWNABLE = "owned needs a socket"

# The option --owned does not work through such a wrapper. This script runs it until its own standard input ends.
_UNTIL_EOF = """
exec 3<&0
"$@" </dev/null 3<&- & program=$!
{ read -r _ <&3; kill $program; } & watch=$!
exec 3<&-
wait $program
kill $watch 2>/dev/null
"""


class Ended(Exception):
    """A server has ended during its start. The argument is its output."""


class Process:
    """A child process with a socket as its standard input. It must end when that is closed."""

    _running = False

    def __init__(self, command: list[str], log: IO[bytes]) -> None:
        self._owner = os.getpid()
        with _spawning:
            self._socket, theirs = socket.socketpair()
            try:
                self._socket.setblocking(True)  # in spite of socket.setdefaulttimeout
                # In a session of its own, it receives no signals from the terminal.
                self.child = subprocess.Popen(command, stdin=theirs.fileno(), stdout=log, stderr=log,
                                              start_new_session=True)
            except BaseException:
                self._socket.close()
                raise
            finally:
                theirs.close()
            self._running = True
            _processes.add(self)

    def inherited(self) -> bool:
        """Reports whether the caller is a fork of the owner."""
        return os.getpid() != self._owner

    def read_line(self) -> bytes:
        """Returns a line that the process writes to the socket, or nothing if it ends first."""
        with self._socket.makefile("rb", buffering=0) as file:
            return file.readline()

    def stop(self) -> None:
        """Ends the process and waits for it. A fork of the owner only gives up its copy of the socket."""
        if not self._running:
            return
        self._running = False

        if self.inherited():
            self._socket.close()
            self.child.returncode = 0  # a fork cannot wait for it
            return

        with self._socket, contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_WR)  # unlike close, this works while a fork has a copy
        self.child.wait()

    def __del__(self) -> None:
        # weakref.finalize would run too early for a handler of atexit that saves the model.
        self.stop()


def start(command: list[str]) -> tuple[Process, Address]:
    """Starts a server, and waits until it answers calls. Raises Ended or OSError if that fails."""
    try:
        return _start_owned(command)
    except Ended as ended:
        if _NOT_OWNABLE not in str(ended):  # the exit code is that of any other failure
            raise
    return _start_wrapped(command)


def output(command: list[str], executable: str) -> bytes:
    """Runs a command to its end, and returns what it prints. Raises Ended or OSError if that fails."""
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as log:
        with _spawning:
            child = subprocess.Popen(command, executable=executable, stdin=subprocess.DEVNULL, stdout=out, stderr=log)
        if child.wait():
            raise Ended(_read(log).strip())
        return _read(out).encode()


class TemporaryFolder:
    """Like tempfile.TemporaryDirectory, except that a fork does not remove the folder when it exits."""

    def __enter__(self) -> str:
        self._path = tempfile.mkdtemp(prefix="jubatus-")
        return self._path

    def __exit__(self, *_: object) -> None:
        shutil.rmtree(self._path, ignore_errors=True)


def _start_owned(command: list[str]) -> tuple[Process, Address]:
    """Starts a server that chooses and reports its port."""
    for _ in range(_ATTEMPTS):
        with tempfile.TemporaryFile() as log, contextlib.ExitStack() as cleanup:
            process = Process([*command, "--owned"], log)
            cleanup.callback(process.stop)
            port = process.read_line()
            if port:
                cleanup.pop_all()
                return process, Address(HOST, int(port))
            output = _output(process, log)

        # A signal for the whole service can arrive before the server is able to ignore it.
        if -process.child.returncode not in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            break
    raise Ended(output)


def _start_wrapped(command: list[str]) -> tuple[Process, Address]:
    """Starts a server through a wrapper script on a free port, which another process may take first."""
    logs_elsewhere = any(word.startswith(("--log_file", "--log_config", "-g")) for word in command)
    for _ in range(_ATTEMPTS):
        with tempfile.TemporaryFile() as log, contextlib.ExitStack() as cleanup:
            address = Address(HOST, _free_port())
            process = Process(["sh", "-c", _UNTIL_EOF, "sh", *command, "--rpc-port", str(address.port)], log)
            cleanup.callback(process.stop)
            while process.child.poll() is None:
                # Only the log shows that the listener is this server.
                listening = _has_listener(address) if logs_elsewhere else "start listening at port" in _read(log)
                if listening:
                    cleanup.pop_all()
                    return process, address
                time.sleep(0.005)
            output = _output(process, log)

        if "any process using port" not in output:
            break
    raise Ended(output)


def _free_port() -> int:
    with _spawning, socket.socket() as probe:
        probe.bind((HOST, 0))
        return int(probe.getsockname()[1])


def _has_listener(address: Address) -> bool:
    try:
        address.socket(1).close()
    except OSError:
        return False
    return True


def _read(log: IO[bytes]) -> str:
    """Returns the output so far, without moving the position at which the process writes."""
    size = os.fstat(log.fileno()).st_size
    return os.pread(log.fileno(), size, 0).decode("utf-8", "replace")


def _output(process: Process, log: IO[bytes]) -> str:
    """Returns why a process has failed."""
    process.stop()
    text = _read(log)
    return text[max(text.rfind(" FATAL "), 0):].strip() or "exit code %d" % process.child.returncode


_processes: weakref.WeakSet[Process] = weakref.WeakSet()

# Forks wait for this lock. One during Popen would inherit descriptors for whose end the parent waits.
_spawning = threading.RLock()


def _forked() -> None:
    global _spawning
    _spawning = threading.RLock()
    for process in list(_processes):
        process.stop()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=lambda: _spawning.acquire(), after_in_parent=lambda: _spawning.release(),
                        after_in_child=_forked)
