"""Prints the AUC, the average precision and the false alarms in 1,000 rows of three anomaly detectors, as JSON.

Standard input has a list of runs, each with its rows and whether they are faulty. The argument is the number of first
rows, which are not measured. IsolationForest and kNN are fitted to these, and HalfSpaceTrees scores each row before
learning it. A score is an alarm if it exceeds 99.9 % of the scores of the first rows.
"""
import json
import sys

import numpy
import pandas
from river import anomaly, preprocessing
from sklearn.ensemble import IsolationForest
from sklearn.metrics import average_precision_score, roc_auc_score
from sklearn.neighbors import NearestNeighbors
from sklearn.preprocessing import StandardScaler


def isolation_forest(table: pandas.DataFrame, first: int) -> numpy.ndarray:
    rows = pandas.get_dummies(table).to_numpy(float)
    return -IsolationForest(random_state=1).fit(rows[:first]).score_samples(rows)


def nearest_neighbors(table: pandas.DataFrame, first: int) -> numpy.ndarray:
    rows = pandas.get_dummies(table).to_numpy(float)
    rows = StandardScaler().fit(rows[:first]).transform(rows)
    index = NearestNeighbors(n_neighbors=5).fit(rows[:first])
    return numpy.concatenate([index.kneighbors()[0], index.kneighbors(rows[first:])[0]])[:, -1]


def half_space_trees(table: pandas.DataFrame, _first: int) -> numpy.ndarray:
    model = preprocessing.MinMaxScaler() | anomaly.HalfSpaceTrees(seed=1)
    scores = []
    for row in table.select_dtypes("number").to_dict("records"):
        scores.append(model.score_one(row))
        model.learn_one(row)
    return numpy.array(scores)


def figures(scores: numpy.ndarray, faulty: numpy.ndarray, first: int) -> list[float]:
    threshold = numpy.quantile(scores[:first], 0.999)
    scores, faulty = scores[first:], faulty[first:]
    false_alarms = 1000 * numpy.mean(scores[~faulty] > threshold)
    return [roc_auc_score(faulty, scores), average_precision_score(faulty, scores), false_alarms]


def main() -> None:
    first = int(sys.argv[1])
    runs = [(pandas.DataFrame(run["rows"]).drop(columns="at", errors="ignore"), numpy.array(run["faulty"]))
            for run in json.load(sys.stdin)]
    detectors = {"IsolationForest": isolation_forest, "kNN": nearest_neighbors, "HalfSpaceTrees": half_space_trees}

    means = {}
    for name, detector in detectors.items():
        each = [figures(detector(table, first), faulty, first) for table, faulty in runs]
        means[name] = numpy.mean(each, axis=0).round(4).tolist()
    print(json.dumps(means))


main()
