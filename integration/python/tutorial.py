"""Learns 20 Newsgroups with the calls of the original tutorial.

Arguments are the port of a jubaclassifier and the archive of the documents. The
last line of the output is the accuracy.
"""

import posixpath
import sys
import tarfile

from jubatus.classifier.client import Classifier
from jubatus.classifier.types import LabeledDatum
from jubatus.common import Datum


def documents(files, name):
    """Yields the label and the text of each document in a list."""
    for line in files[name].decode().splitlines():
        label, file = line.split(",")
        yield label, files[posixpath.normpath(file)].decode("latin1")


def main():
    port, archive = sys.argv[1:]
    with tarfile.open(archive) as tar:
        files = {posixpath.normpath(member.name): tar.extractfile(member).read() for member in tar if member.isfile()}

    classifier = Classifier("127.0.0.1", int(port), "tutorial", 60)
    print(classifier.get_config())
    print(classifier.get_status())
    for label, text in documents(files, "train.dat"):
        classifier.train([LabeledDatum(label, Datum({"message": text}))])
    print(classifier.get_status())
    print(classifier.save("tutorial"))

    right = total = 0
    for label, text in documents(files, "test.dat"):
        answer = classifier.classify([Datum({"message": text})])[0]
        right += max(answer, key=lambda result: result.score).label == label
        total += 1
    print(right / total)


main()
