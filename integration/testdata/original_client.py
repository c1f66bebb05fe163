"""Calls the tutorial's cluster with the original's Python client."""
import json
import os

from jubatus.classifier.client import Classifier
from jubatus.classifier.types import LabeledDatum
from jubatus.common import Datum

TEXTS = {"cooking": "simmer the crème with garlic", "sailing": "hoist a jib before dawn"}
SERVERS = 3

proxy = Classifier("127.0.0.1", 9198, "tutorial", 60)


def check_answers():
    for label, text in TEXTS.items():
        [scores] = proxy.classify([Datum({"message": text})])
        assert max(scores, key=lambda s: s.score).label == label, scores


assert json.loads(proxy.get_config())["method"] == "PA"
assert len(proxy.get_status()) == SERVERS
assert proxy.clear()
for _ in range(10):
    assert proxy.train([LabeledDatum(label, Datum({"message": text})) for label, text in TEXTS.items()]) == 2
assert Classifier("127.0.0.1", 9180, "tutorial", 60).do_mix()
assert proxy.get_labels() == {"cooking": 10, "sailing": 10}
check_answers()

name = f"original_client_{os.getpid()}"
files = proxy.save(name)
try:
    assert len(files) == SERVERS, files
    assert proxy.clear()
    assert proxy.get_labels() == {}
    assert proxy.load(name)
    check_answers()
finally:
    for path in files.values():
        os.remove(path)
