"""TLS handshakes that a fork does not interrupt.

The module ssl lets other threads run while OpenSSL holds its global locks. The child of a fork would inherit such a
lock without the thread that releases it, and its first handshake would never end.
"""

import os
import selectors
import socket
import ssl
import threading
import time

# A fork waits for this lock, so its holder must not wait for the network. It is reentrant for signal handlers.
openssl = threading.RLock()

if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=openssl.acquire, after_in_parent=openssl.release, after_in_child=openssl.release)


def encrypt(connection: socket.socket, context: ssl.SSLContext, server_name: str) -> ssl.SSLSocket:
    """Is like context.wrap_socket: the connection's timeout limits the handshake, and a failure closes it."""
    timeout = connection.gettimeout()
    deadline = None if timeout is None else time.monotonic() + timeout
    with openssl:
        encrypted = context.wrap_socket(connection, server_hostname=server_name, do_handshake_on_connect=False)

    try:
        encrypted.setblocking(False)
        while event := _advance(encrypted):
            _wait(encrypted, event, deadline)
        encrypted.settimeout(timeout)
    except BaseException:
        encrypted.close()
        raise
    return encrypted


def _advance(connection: ssl.SSLSocket) -> int:
    """Continues a handshake, and returns the event that it waits for, or 0 if it is complete."""
    try:
        with openssl:
            connection.do_handshake()
    except ssl.SSLWantReadError:
        return selectors.EVENT_READ
    except ssl.SSLWantWriteError:
        return selectors.EVENT_WRITE
    return 0


def _wait(connection: ssl.SSLSocket, event: int, deadline: float | None) -> None:
    left = None if deadline is None else deadline - time.monotonic()
    with selectors.DefaultSelector() as selector:
        selector.register(connection, event)
        if not selector.select(left):
            raise socket.timeout("The handshake operation timed out")
