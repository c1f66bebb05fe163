"""Tests that a local server belongs to the process that has started it."""

import concurrent.futures
import os
import pathlib
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from unittest import mock

import jubatus

CONFIG = {"window_size": 100}


def pid(stat):
    status, = stat.get_status().values()
    return int(status["pid"])


def script(code):
    """Starts a Python process that has the client stat of a local server."""
    start = "import ctypes, jubatus, os, sys\nservices = jubatus.local(%r)\nstat = services.stat\n" % CONFIG
    return subprocess.Popen([sys.executable, "-c", start + code], stdin=subprocess.PIPE, stdout=subprocess.PIPE)


class Owner(unittest.TestCase):
    def test_signals_do_not_end_it(self):
        with jubatus.local(CONFIG, timeout=0) as services:
            server = pid(services.stat)
            for each in signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT:
                os.kill(server, each)
                for _ in range(25):
                    services.stat.get_client().close()
                    services.stat.push("x", 1)
            self.assertEqual(services.stat.sum("x"), 100)
        self.assertRaises(ProcessLookupError, os.kill, server, 0)

    def test_stop_ends_the_server(self):
        program = jubatus.program.Program("stat", CONFIG)
        with jubatus.connect(str(program.address), timeout=0) as connection:
            server = pid(connection.stat)

        program.stop()
        self.assertRaises(ProcessLookupError, os.kill, server, 0)

    def test_a_signal_handler_can_call_while_its_thread_waits(self):
        receive = jubatus.rpc.Client._receive
        pending = [signal.SIGTERM]

        def interrupted(*args):
            if pending:
                signal.raise_signal(pending.pop())
            return receive(*args)

        with jubatus.local(CONFIG, timeout=60) as services:
            stat = services.stat
            stat.push("x", 2)
            previous = signal.signal(signal.SIGTERM, lambda *_: stat.push("y", 3))
            self.addCleanup(signal.signal, signal.SIGTERM, previous)
            with mock.patch.object(jubatus.rpc.Client, "_receive", interrupted):
                self.assertEqual(stat.sum("x"), 2)
            self.assertEqual(stat.sum("y"), 3)

    def test_threads_start_one_that_outlives_them(self):
        together = threading.Barrier(4)

        def push(_):
            together.wait()
            services.stat.push("x", 1)

        with jubatus.local(CONFIG, timeout=0) as services:
            with concurrent.futures.ThreadPoolExecutor(4) as threads:
                list(threads.map(push, range(4)))
            self.assertEqual(services.stat.sum("x"), 4)

    def test_a_fork_does_not_end_it(self):
        with script("if not os.fork():\n services.close()\n sys.exit()\nos.wait()\nprint(stat.push('x', 1))") as owner:
            self.assertEqual(owner.stdout.read(), b"True\n")

    def test_a_fork_with_the_socket_does_not_keep_it(self):
        # The C function runs none of Python's hooks.
        fork = "if not ctypes.PyDLL(None).fork():\n os.read(0, 1)\n os._exit(0)\n"
        with script(fork + "services.close()") as owner:
            self.assertEqual(owner.wait(), 0)

        with script(fork + "print(stat.get_client().address.port, flush=True)\nos.read(0, 1)") as owner:
            with socket.create_connection(("127.0.0.1", int(owner.stdout.readline()))) as connection:
                connection.sendall(jubatus.msgpack.packb([0, 1, "clear", [""]]))
                self.assertTrue(connection.recv(100))
                owner.kill()
                self.assertEqual(connection.recv(100), b"")

    def test_it_answers_handlers_of_atexit(self):
        code = ("import atexit\natexit.register(lambda: print(stat.push('x', 1)))\n"
                "import jubatus\nstat = jubatus.local(%r).stat" % CONFIG)
        output = subprocess.check_output([sys.executable, "-c", code], stderr=subprocess.STDOUT)
        self.assertEqual(output, b"True\n")

    def test_wrapper_that_replaces_standard_input(self):
        with tempfile.TemporaryDirectory() as folder:
            wrapper = pathlib.Path(folder, "jubatus")
            wrapper.write_text('#!/bin/sh\nexec %s "$@" </dev/null' % shlex.quote(os.environ["JUBATUS_PROGRAM"]))
            wrapper.chmod(0o700)
            with jubatus.local(CONFIG, program=wrapper, timeout=0) as services:
                server = pid(services.stat)
            self.assertRaises(ProcessLookupError, os.kill, server, 0)
            with self.assertRaisesRegex(jubatus.StartError, "window_size"):
                jubatus.local({}, program=wrapper).stat


if __name__ == "__main__":
    unittest.main()
