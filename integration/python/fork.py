"""Forks while a thread holds the connection, and ends the server while the child is still there."""

import os
import threading

import jubatus

with jubatus.local({"window_size": 10}) as services:
    stat = services.stat
    stat.push("x", 3)
    holding, forked = threading.Event(), threading.Event()

    def hold():
        with stat.get_client()._lock:
            holding.set()
            forked.wait()

    threading.Thread(target=hold).start()
    holding.wait()
    (answers, answer), (ends, end) = os.pipe(), os.pipe()
    child = os.fork()
    if child == 0:
        os.close(end)
        os.write(answer, b"%d" % stat.sum("x"))
        os.read(ends, 1)
        os._exit(0)
    forked.set()
    os.close(answer)
    assert os.read(answers, 10) == b"3"
    assert stat.sum("x") == 3
os.close(end)
assert os.waitpid(child, 0)[1] == 0
