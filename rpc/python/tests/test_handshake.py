import os
import socket
import ssl
import threading
import unittest
import warnings
from unittest import mock

from jubatus import _handshake

LIMIT = 60  # seconds that only a broken test waits


class HandshakeTest(unittest.TestCase):
    def setUp(self):
        self.own, self.peer = socket.socketpair()
        self.addCleanup(self.peer.close)
        self.peer.settimeout(LIMIT)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)

    def test_silent_peer(self):
        self.own.settimeout(0.01)
        self.assertRaises(socket.timeout, _handshake.encrypt, self.own, self.context, "cluster")
        while self.peer.recv(1 << 16):
            pass  # until the client has closed its end

    def test_fork_waits_for_openssl_but_not_for_the_peer(self):
        entered, leave = threading.Event(), threading.Event()
        inside = []

        def step(_):
            inside.append(True)
            entered.set()
            leave.wait(LIMIT)
            inside.clear()
            raise ssl.SSLWantReadError

        def connect():
            with mock.patch.object(ssl.SSLSocket, "do_handshake", step), self.assertRaises(EOFError):
                _handshake.encrypt(self.own, self.context, "cluster")

        def wait_for_peer(*_):
            forked.wait(LIMIT)
            raise EOFError

        forked = threading.Event()
        thread = threading.Thread(target=connect)
        with mock.patch.object(_handshake, "_wait", wait_for_peer), warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # of any fork beside threads
            thread.start()
            self.assertTrue(entered.wait(LIMIT))
            threading.Timer(0.05, leave.set).start()

            child = os.fork()
            if child == 0:
                os._exit(len(inside))
            self.assertTrue(thread.is_alive())
            forked.set()
            thread.join()
        self.assertEqual(os.waitpid(child, 0)[1], 0)


if __name__ == "__main__":
    unittest.main()
