"""A client for TestAnyMachineCanFail. Its argument is the expression that "jubatus client" has printed.

It reads lines of "update ID" or "query ID", and answers each with a number or an error.
"""
import os
import sys

import jubatus

connection = eval(sys.argv[1], {"jubatus": jubatus, "os": os})
kind = sys.argv[2]


def update(key):
    if kind == "classifier":
        connection.classifier.train([(key, {"x": 1})])
    elif kind == "recommender":
        connection.recommender.update_row(key, {"x": 1})
    else:
        connection.graph.create_edge(key, {"property": {}, "source": key, "target": "hub"})
    return 1


def query(key):
    if kind == "classifier":
        return len(connection.classifier.classify([{"x": 1}]))
    if kind == "recommender":
        return len(connection.recommender.decode_row(key).num_values)
    return len(connection.graph.get_node(key).out_edges)


for line in sys.stdin:
    verb, key = line.split()
    try:
        print({"update": update, "query": query}[verb](key), flush=True)
    except Exception as error:
        print(repr(error), flush=True)
