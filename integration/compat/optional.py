"""Prints what a client gets from a new classifier at an address."""

import sys

import jubatus

with jubatus.connect(sys.argv[1]) as server:
    c = server.classifier
    c.train([("a", {"id": 921282716561251189}), ("b", {"id": 5})] * 20)
    answer = c.predict({"id": 5})
    _, label, _ = answer
    print(label, type(answer.probability).__name__, type(answer)(*answer).label)
    column, = c.get_columns()
    print(len(list(column)), column.dropped)
