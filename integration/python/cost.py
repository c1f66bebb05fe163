"""Measures the client, given a server's address and a click log. Each line has a figure, its limit and its name."""

import json
import statistics
import sys
import time

import pandas

import jubatus
from jubatus.estimators import JubatusClassifier

classifier = jubatus.connect(sys.argv[1]).classifier
frame = pandas.read_csv(sys.argv[2])
labels = frame.pop("clicked")


def resident(field):
    with open("/proc/self/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith(field)) / 1024


def memory(name, work):
    """Prints how much more memory than at its end the work has needed at most, or kept if it has no result."""
    with open("/proc/self/clear_refs", "w") as peak:
        peak.write("5")
    before = resident("VmRSS")
    answers = work()
    print(resident("VmHWM") - (resident("VmRSS") if isinstance(answers, list) else before), 200, "MB for " + name)


def records(table):
    for start in range(0, len(table), 5000):
        yield from table[start:start + 5000].to_dict("records")


def used(work):
    began = time.process_time()
    work()
    return time.process_time() - began


if sys.argv[3] == "time":
    rows = list(zip(labels, frame.to_dict("records")))
    batches = [rows[i:i + 100] for i in range(0, len(rows), 100)]
    for way, work in (("train with 100 rows", lambda: [classifier.train(batch) for batch in batches]),
                      ("classify of a frame", lambda: classifier.classify(frame))):
        ratios = [used(work) / used(lambda: [json.dumps(batch) for batch in batches]) for _ in range(15)]
        print(statistics.median(ratios), 2, "CPU time of Python's %s / json.dumps" % way)
    ratios = [used(lambda: jubatus.call_each(classifier.train, rows)) / used(lambda: list(map(json.dumps, rows)))
              for _ in range(5)]
    print(statistics.median(ratios), 3, "CPU time of Python's call_each with one row in each train / json.dumps")
else:
    copies = -(-1_000_000 // len(frame))
    frame, labels = pandas.concat([frame] * copies), pandas.concat([labels] * copies).to_numpy()
    model = JubatusClassifier()
    memory("train with a million rows", lambda: classifier.train(zip(labels, records(frame))))
    memory("fit", lambda: model.fit(frame, labels))
    memory("predict_proba", lambda: model.predict_proba(frame))
    memory("classify, beyond its answers", lambda: classifier.classify(frame))
