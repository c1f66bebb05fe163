"""Usage: hnsw.py FILE DIMENSIONS QUERIES RECALL

FILE has vectors of float32, the last of which are the queries. The script indexes the others with faiss's HNSW, and
prints a line of JSON with the true neighbors and the narrowest search that reaches the recall. For each line of its
input, it then answers all queries one by one, and prints the CPU seconds.
"""

import json
import sys
import time

import faiss
import numpy

NEIGHBORS = 10
LINKS = 32
WIDEST = 4096


def tune(index: faiss.IndexHNSW, queries: numpy.ndarray, truth: numpy.ndarray, goal: float) -> float:
    """Widens the search of an index until it reaches a recall, and returns the actual one."""
    index.hnsw.efSearch = NEIGHBORS
    while index.hnsw.efSearch <= WIDEST:
        _, found = index.search(queries, NEIGHBORS)
        recall = float(numpy.mean([numpy.isin(rows, true) for rows, true in zip(found, truth)]))
        if recall >= goal:
            return recall
        index.hnsw.efSearch += index.hnsw.efSearch // 8
    sys.exit("faiss does not reach the recall")


def main() -> None:
    path, dimensions, count, goal = sys.argv[1:]
    vectors = numpy.fromfile(path, "<f4").reshape(-1, int(dimensions))
    rows, queries = numpy.split(vectors, [-int(count)])

    faiss.omp_set_num_threads(1)
    index = faiss.IndexHNSWFlat(int(dimensions), LINKS)
    index.add(rows)

    _, truth = faiss.knn(queries, rows, NEIGHBORS)
    recall = tune(index, queries, truth, float(goal))
    print(json.dumps({"truth": truth.tolist(), "recall": recall, "width": index.hnsw.efSearch}), flush=True)

    for _ in sys.stdin:
        start = time.process_time()
        for query in queries[:, None]:
            index.search(query, NEIGHBORS)
        print(time.process_time() - start, flush=True)


if __name__ == "__main__":
    main()
