import contextlib
import signal
import socket
import threading
import time
import unittest
from unittest import mock

import msgpackrpc

import jubatus
from jubatus.common import Client, TString
from jubatus.msgpack import Unpacker, packb


class Server:
    """A server whose every connection is handled by a function."""

    def __init__(self, handle):
        self.handle = handle
        self.connections = 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.accept)
        self.thread.start()

    def accept(self):
        handlers = []
        while True:
            connection, _ = self.listener.accept()
            if self.connections < 0:
                break
            self.connections += 1
            handlers.append(threading.Thread(target=self.serve, args=(connection,)))
            handlers[-1].start()
        connection.close()
        for handler in handlers:
            handler.join()

    def serve(self, connection):
        with connection, contextlib.suppress(EOFError, OSError):
            self.handle(Peer(connection))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.connections = -1
        socket.create_connection(("127.0.0.1", self.port)).close()
        self.thread.join()
        self.listener.close()


class Peer:
    """The server's end of a connection."""

    def __init__(self, connection):
        self.connection = connection
        self.unpacker = Unpacker(self.receive, "utf-8")

    def receive(self):
        data = self.connection.recv(1 << 16)
        if not data:
            raise EOFError
        return data

    def request(self):
        return self.unpacker.unpack()

    def answer(self, request, result=None, error=None):
        self.connection.sendall(packb([1, request[1], error, result]))


def echo(peer):
    """Answers every call with its first argument."""
    while True:
        request = peer.request()
        peer.answer(request, request[3][0])


class ClientTest(unittest.TestCase):
    def client(self, server, **options):
        client = msgpackrpc.Client(msgpackrpc.Address("127.0.0.1", server.port), unpack_encoding="utf-8", **options)
        self.addCleanup(client.close)
        return client

    @mock.patch.object(jubatus.rpc, "_PLAIN_IDLE", 60)  # a stall must not change the number of connections
    def test_call(self):
        with Server(echo) as server, self.client(server) as client:
            for value in ["x", 5, None, False, "x" * 100000, [1.5, {"a": []}]]:
                self.assertEqual(client.call("echo", value), value)
            futures = [client.call_async("echo", i) for i in range(10)]
            self.assertEqual([future.get() for future in reversed(futures)], list(reversed(range(10))))
            self.assertEqual(server.connections, 1)
            client._loop._ioloop.close()  # as jubakit does

    def test_errors(self):
        def handle(peer):
            while True:
                request = peer.request()
                peer.answer(request, error={"unknown": 1, "mismatch": 2}.get(request[2], "model not found"))

        with Server(handle) as server, self.client(server) as client:
            with self.assertRaises(msgpackrpc.error.RPCError) as caught:
                client.call("unknown")
            self.assertEqual(caught.exception.args[0], 1)
            typed = Client(client, "name")
            for method, error, text in [("unknown", jubatus.UnknownMethod, "unknown"),
                                        ("mismatch", jubatus.TypeMismatch, "mismatch"),
                                        ("load", jubatus.RPCError, "^model not found$")]:
                with self.assertRaisesRegex(error, text):
                    typed.call(method, [], TString(), [])

    def test_refused(self):
        with socket.create_server(("127.0.0.1", 0)) as unused:
            port = unused.getsockname()[1]
        with self.assertRaisesRegex(msgpackrpc.error.TransportError, "cannot connect to 127.0.0.1:%d" % port):
            msgpackrpc.Client(msgpackrpc.Address("127.0.0.1", port)).call("echo")

    def test_any_order(self):
        def handle(peer):
            requests = [peer.request() for _ in range(3)]
            for request in reversed(requests):
                peer.answer(request, request[3][0])

        with Server(handle) as server, self.client(server) as client:
            futures = [client.call_async("echo", i) for i in range(3)]
            self.assertEqual([future.get() for future in futures], [0, 1, 2])

    def test_reconnects(self):
        """A connection that the server has closed is replaced."""
        def once(peer):
            request = peer.request()
            peer.answer(request, request[3][0])

        with Server(once) as server, self.client(server) as client:
            for i in range(3):
                self.assertEqual(client.call("echo", i), i)
                deadline = time.monotonic() + 10
                while not client._ended(client._socket):
                    self.assertLess(time.monotonic(), deadline)
            self.assertEqual(server.connections, 3)

    def test_update_avoids_the_idle_timeout(self):
        """After a pause, an update gets a new connection, unless it could then overtake a notification."""
        def handle(peer):
            while True:
                request = peer.request()
                if len(request) == 4:
                    peer.answer(request, True)

        clock = mock.patch.object(jubatus.rpc, "time", mock.Mock(monotonic=lambda: now))
        with Server(handle) as server, self.client(server) as client, clock:
            for now, method, connections in [(0, "train", 1), (0.4, "train", 1), (0.8, "train", 1), (1.8, "train", 2),
                                             (3, "classify", 2), (3.1, "train", 2)]:
                client.call(method)
                self.assertEqual(server.connections, connections, now)

            client.notify("train")
            now += 1
            client.call("train")
            self.assertEqual(server.connections, 2)

    def test_lost(self):
        """A call fails whose connection ends, and the next one succeeds."""
        def handle(peer):
            request = peer.request()
            if request[3][0] == "good":
                peer.answer(request, "answer")
            elif request[3][0] == "garbage":
                peer.connection.sendall(b"\xc1")
            elif request[3][0] == "half":
                peer.connection.sendall(b"\x94\x01")

        with Server(handle) as server, self.client(server) as client:
            for problem in ["close", "garbage", "half"]:
                other = client.call_async("echo", problem)
                with self.assertRaises(jubatus.TransportError):
                    client.call("echo", problem)
                with self.assertRaises(jubatus.TransportError):
                    other.get()
                self.assertEqual(client.call("echo", "good"), "answer")

    def test_timeout(self):
        def handle(peer):
            request = peer.request()
            if request[3][0] == "late":
                peer.request()  # until the client closes the connection
            peer.answer(request, "answer")

        with Server(handle) as server, self.client(server, timeout=0.05) as client:
            with self.assertRaisesRegex(msgpackrpc.error.TimeoutError, "within 0.05 seconds"):
                client.call("echo", "late")
            client._timeout = 10
            self.assertEqual(client.call("echo", "in time"), "answer")

    def test_interrupted(self):
        """After Ctrl-C the next call gets its own answer."""
        def handle(peer):
            request = peer.request()
            if request[3][0] == "first":
                signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
                peer.request()
            peer.answer(request, request[3][0])

        with Server(handle) as server, self.client(server) as client:
            with self.assertRaises(KeyboardInterrupt):
                client.call("echo", "first")
            self.assertEqual(client.call("echo", "second"), "second")

    def test_bad_argument(self):
        """A request that cannot be packed does not disturb the others."""
        with Server(echo) as server, self.client(server) as client:
            future = client.call_async("echo", 1)
            with self.assertRaises(TypeError):
                client.call("echo", [2, object()])
            self.assertEqual([future.get(), client.call("echo", 3)], [1, 3])

    def test_threads(self):
        with Server(echo) as server, self.client(server) as client:
            wrong = []

            def calls(thread):
                for i in range(25):
                    if client.call("echo", [thread, i]) != [thread, i]:
                        wrong.append((thread, i))

            threads = [threading.Thread(target=calls, args=(i,)) for i in range(4)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            self.assertEqual(wrong, [])


class EachTest(unittest.TestCase):
    def connect(self, server):
        connection = jubatus.connect("127.0.0.1:%d" % server.port)
        self.addCleanup(connection.close)
        return connection

    def test_results(self):
        def handle(peer):
            while True:
                request = peer.request()
                peer.answer(request, len(request[3][1]))

        with Server(handle) as server, self.connect(server) as connection:
            data = [[{"n": 1}] * (i % 5) for i in range(1500)]
            self.assertEqual(jubatus.call_each(connection.classifier.train, ([("a", d) for d in e] for e in data)),
                             [len(e) for e in data])
            self.assertEqual(jubatus.call_each(connection.classifier.train, []), [])

    def test_large(self):
        """The client receives while it sends, as the server does not read while it answers."""
        def handle(peer):
            while True:
                request = peer.request()
                peer.answer(request, request[3][1])

        with Server(handle) as server, self.connect(server) as connection:
            texts = ["x" * 200000 for _ in range(100)]
            with self.assertRaises(TypeError):
                jubatus.call_each(connection.classifier.save, [1])
            results = jubatus.call_each(connection.bandit.select_arm, texts)
            self.assertEqual(len(results), 100)

    def test_error(self):
        def handle(peer):
            while True:
                request = peer.request()
                peer.answer(request, request[2] == "push" or 1, "too much" if request[3][1:2] == ["7"] else None)

        with Server(handle) as server, self.connect(server) as connection:
            with self.assertRaisesRegex(jubatus.RPCError, "too much"):
                jubatus.call_each(connection.stat.push, map(str, range(10)), range(10))
            self.assertEqual(connection.clustering.get_revision(), 1)


class AddressTest(unittest.TestCase):
    def test_parse(self):
        from jubatus.connection import parse
        for text, want in [("localhost:9199", ("localhost", 9199)), ("10.0.0.1", ("10.0.0.1", 9199)),
                           (":80", ("localhost", 80)), ("[::1]:5", ("::1", 5)), ("[::1]", ("::1", 9199))]:
            with self.subTest(text=text):
                self.assertEqual(parse(text).unpack(), want)
        for text in ["localhost:port", "::1", "a:b:1"]:
            with self.subTest(text=text), self.assertRaises(ValueError):
                parse(text)


if __name__ == "__main__":
    unittest.main()
