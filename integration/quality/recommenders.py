"""Prints the nDCG@10 of other recommenders on a log, as JSON: {recommender: nDCG}.

The standard input has a JSON object for each basket, in time order: {"user": "ann", "items": ["tea"], "tested": true}.
The recommenders are trained ten times, and always see a user's current items.
"""
import argparse
import json
import sys
from collections import defaultdict, deque
from collections.abc import Callable
from statistics import fmean
from typing import Any

import numpy
from implicit.als import AlternatingLeastSquares
from scipy import sparse

TRAININGS = 10
FREQUENT_ITEMS = 2500  # for the recommenders that have a weight for each pair
RECENT_LINES = 2000
DISCOUNTS = 1 / numpy.log2(numpy.arange(10) + 2)

# Returns the scores of all items, given a row with 1 for each item of a user.
Scorer = Callable[[Any], Any]


def knn_weights(gram: Any, neighbors: int = 100) -> Any:
    norms = numpy.sqrt(numpy.maximum(gram.diagonal(), 1))
    cosines = gram / numpy.outer(norms, norms)
    numpy.fill_diagonal(cosines, 0)
    least = numpy.sort(cosines)[:, -min(neighbors, len(gram))]
    return cosines * (cosines >= least[:, None])


def ease_weights(gram: Any, penalty: float = 200) -> Any:
    inverse = numpy.linalg.inv(gram + penalty * numpy.eye(len(gram), dtype=gram.dtype))
    weights = -inverse / inverse.diagonal()
    numpy.fill_diagonal(weights, 0)
    return weights


def pairwise(matrix: Any, fit: Callable[[Any], Any]) -> Scorer:
    frequent = numpy.argsort(-matrix.getnnz(axis=0), kind="stable")[:FREQUENT_ITEMS]
    weights = fit((matrix[:, frequent].T @ matrix[:, frequent]).toarray())

    def score(row: Any) -> Any:
        scores = numpy.zeros(len(row))
        scores[frequent] = weights[row[frequent] > 0].sum(axis=0)
        return scores
    return score


def als(matrix: Any) -> Scorer:
    model = AlternatingLeastSquares(factors=64, regularization=10, alpha=10, random_state=1, num_threads=1)
    model.fit(matrix, show_progress=False)
    return lambda row: model.item_factors @ model.recalculate_user(0, sparse.csr_matrix(row))


def train(users: dict[str, set[int]], size: int) -> dict[str, Scorer]:
    rows, columns = zip(*((user, item) for user, items in enumerate(users.values()) for item in items))
    matrix = sparse.csr_matrix((numpy.ones(len(rows), numpy.float32), (rows, columns)), (len(users), size))
    return {"item-kNN": pairwise(matrix, knn_weights), "EASE": pairwise(matrix, ease_weights), "ALS": als(matrix)}


def ndcg(scores: Any, wanted: set[int]) -> float:
    ranking = numpy.argsort(-scores, kind="stable")[:len(DISCOUNTS)]
    return float(DISCOUNTS @ [item in wanted for item in ranking] / DISCOUNTS[:len(wanted)].sum())


def replay(log: list[dict[str, Any]], repeats: bool) -> dict[str, float]:
    numbers = {name: i for i, name in enumerate(sorted({name for basket in log for name in basket["items"]}))}
    tested = [i for i, basket in enumerate(log) if basket["tested"]]
    trainings = {tested[len(tested) * i // TRAININGS] for i in range(TRAININGS)}

    users: dict[str, set[int]] = defaultdict(set)
    recent: deque[int] = deque(maxlen=RECENT_LINES)
    results: dict[str, list[float]] = defaultdict(list)
    scorers: dict[str, Scorer] = {}
    for i, basket in enumerate(log):
        if i in trainings:
            scorers = train(users, len(numbers))

        own = users[basket["user"]]
        items = [numbers[name] for name in basket["items"]]
        excluded = set() if repeats else own
        wanted = set(items) - excluded
        if basket["tested"] and wanted:
            row = numpy.zeros(len(numbers), numpy.float32)
            row[list(own)] = 1
            popular = numpy.bincount(recent, minlength=len(numbers)) / RECENT_LINES

            # Popularity breaks ties, so it also serves new users.
            answers = {name: score(row) + 1e-6 * popular for name, score in scorers.items()}
            for name, scores in (answers | {"popularity": popular}).items():
                scores[list(excluded)] = -numpy.inf
                results[name].append(ndcg(scores, wanted))

        own.update(items)
        recent.extend(items)
    return {name: round(fmean(values), 4) for name, values in results.items()}


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--repeats", action="store_true", help="count the items that a user already has")
    options = parser.parse_args()
    print(json.dumps(replay([json.loads(line) for line in sys.stdin], options.repeats)))
