"""The steps of TestModelsOfPythonClients, for the client of any release from 1.5.0 on.

Usage: clients_steps.py train|resume RELEASE

train writes models to the working directory, with the values that RELEASE takes. resume queries copies of them, and
continues to train these. Both print JSON: the results by their names, and the names of the values that a classifier
distinguishes. After further training, only the columns are results, because a later program may learn other weights.
"""

import json
import pathlib
import pickle
import shutil
import sys
import warnings

import jubatus
from jubatus.estimators import JubatusClassifier, JubatusRegressor

import clients_values as values

BOTH = [0, 1]
SIDES = BOTH * 12
ADAPTIVE = {"edition": 3, "method": "adaptive"}

# For the other engines that report columns: settings, an update with an id and a row, and a query with a row.
ENGINES = {
    "regression": (ADAPTIVE, lambda model, id, row: model.train((row["float"], row)), "estimate"),
    "anomaly": ({"method": "tails"}, lambda model, id, row: model.add(row), "calc_score"),
    "nearest_neighbor": ({"method": "euclid"}, jubatus.NearestNeighbor.set_row, "similar_row_from_datum"),
    "recommender": ({"method": "cosine"}, jubatus.Recommender.update_row, "similar_row_from_datum"),
    "clustering": ({**ADAPTIVE, "parameter": {"k": 2}}, lambda model, id, row: model.push((id, row)), None),
    "bandit": (ADAPTIVE, lambda model, id, row: model.train(("arm", row["float"], row)), None),
    "weight": ({"converter": "auto"}, lambda model, id, row: model.update(row), "calc_weight"),
}


def count_columns(model):
    return {column.key: column.count for column in model.get_columns()}


def save(estimator, file):
    if hasattr(estimator, "save"):
        estimator.save(file)
    else:  # the client of 1.5.0
        file.write_bytes(estimator.__getstate__()["_saved"])


def columns_of(estimator):
    save(estimator, pathlib.Path("continued.jubatus"))
    with jubatus.local("continued.jubatus") as server:
        return count_columns(server.classifier if isinstance(estimator, JubatusClassifier) else server.regression)


class Steps:
    def __init__(self, release, resuming):
        self.release = release
        self.resuming = resuming
        self.results = {}
        self.learned = []

    def start(self, name, config):
        return jubatus.local(name + ".jubatus" if self.resuming else config, "--datadir", ".", timeout=0)

    def finish(self, name, model):
        self.results[name + ": columns"] = count_columns(model)
        if not self.resuming:
            path, = model.save("trained").values()
            shutil.move(path, name + ".jubatus")

    def classifier(self, container):
        """Trains and queries a server with one kind of value at a time, so that no other can give the answer."""
        kinds = values.kinds(container, self.release)
        with self.start(container, ADAPTIVE) as server:
            model = server.classifier
            for kind in [] if self.resuming else kinds:
                model.train(values.examples(container, [kind], SIDES))

            for kind in kinds:
                self.classify(model, container, kind)

            if self.resuming:
                model.train(values.examples(container, kinds, BOTH))
            self.finish(container, model)

    def classify(self, model, container, kind):
        name = "%s: %s" % (container, kind)
        table = values.table(container, [kind], BOTH)
        answers = model.classify(table)
        self.results[name] = answers
        if [max(scores, key=lambda each: each.score).label for scores in answers] == list(map(values.word, BOTH)):
            self.learned.append(name)

        if container == "rows":
            original = jubatus.Classifier(*model.program.address.unpack(), "", 0)
            self.results[name + ", as Datum"] = original.classify(list(map(jubatus.Datum.of, table)))
            original.get_client().close()
            self.results[name + ", pipelined"] = [each.scores for each in jubatus.call_each(model.predict, table)]

    def engine(self, name):
        settings, update, query = ENGINES[name]
        rows = values.rows(values.kinds("rows", self.release), BOTH if self.resuming else SIDES)
        with self.start(name, {"edition": 3, **settings}) as server:
            model = getattr(server, name)
            if name == "bandit":
                model.register_arm("arm")

            if query and self.resuming:
                size = [3] if query == "similar_row_from_datum" else []
                self.results[name] = [getattr(model, query)(row, *size) for row in rows]

            for id, row in enumerate(rows):
                update(model, id, row)
            self.finish(name, model)

    def estimator(self, kind, container, X):
        name = "%s of %s" % (kind.__name__, container)
        pickled = pathlib.Path(name + ".pickle")
        file = pathlib.Path(name + ".jubatus")
        has_files = hasattr(kind, "load")  # in 1.5.0, a model file can only be the argument config
        if not self.resuming:
            fitted = kind().fit(X, SIDES)
            pickled.write_bytes(pickle.dumps(fitted))
            save(fitted, file)
            return

        def ask(estimator):
            return getattr(estimator, "predict_proba", estimator.predict)(X[:2]).tolist()

        unpickled = pickle.loads(pickled.read_bytes())
        self.results[name + ": pickle"] = ask(unpickled)
        self.results[name + ": load"] = ask(kind.load(file) if has_files else unpickled)
        self.results[name + ": partial_fit"] = columns_of(unpickled.partial_fit(X[:2], BOTH))
        self.results[name + ": config"] = columns_of(kind(str(file), passes=1).fit(X[:2], BOTH))

    def run(self):
        for name in ENGINES:
            self.engine(name)

        for container in values.CONTAINERS:
            self.classifier(container)
            X = values.table(container, values.kinds(container, self.release), SIDES)
            self.estimator(JubatusClassifier, container, X)

        spark_rows = [values.Row(x=side, at=values.Row(y=side, z=2)) for side in SIDES]
        self.estimator(JubatusRegressor, "Spark's rows", spark_rows)


if __name__ == "__main__":
    warnings.filterwarnings("error", "cannot tell in which form")
    warnings.filterwarnings("ignore", "a list of pairs")
    steps = Steps(sys.argv[2], resuming=sys.argv[1] == "resume")
    steps.run()
    json.dump({"results": steps.results, "learned": steps.learned}, sys.stdout, default=list)
