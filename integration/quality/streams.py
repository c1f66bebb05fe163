"""Prints the errors of other learners on a stream, as JSON: {learner: [with prompt labels, with late labels]}.

The stream is a table in time order whose last column is the label. The error is the RMSE or the log loss.
"""
import argparse
import json
import math
import re
from collections.abc import Sequence
from statistics import fmean
from typing import Any, Protocol

import lightgbm
import numpy
import pandas
import vowpalwabbit
from river import compose, forest, linear_model, optim, preprocessing

# An estimate, or the probability of each label.
Answer = Sequence[float]


class Stream:
    """A table with its columns sorted by kind. Labels are numbered from 0, and a regression has none."""

    def __init__(self, path: str, regression: bool, warmup: int) -> None:
        table = pandas.read_csv(path)
        last = table.pop(table.columns[-1])
        self.warmup = warmup
        self.labels: int = 0 if regression else last.nunique()
        self.truth: list[Any] = (last if regression else pandas.factorize(last)[0]).tolist()
        self.numbers = table.select_dtypes("number").astype(float)
        self.categories = pandas.DataFrame(index=table.index)
        self.calendar = pandas.DataFrame(index=table.index)
        self.times = pandas.DataFrame(index=table.index)
        self.words: list[list[str]] = [[] for _ in self.truth]
        for name, column in table.select_dtypes(exclude="number").items():
            if column.str.match(r"\d{4}-\d\d-\d\d").all():
                time = pandas.to_datetime(column, utc=True)
                self.times[name] = (time - time[0]).dt.days
                self.calendar = self.calendar.assign(hour=time.dt.hour, day=time.dt.day_of_week, month=time.dt.month)
            elif column.nunique() > len(column) / 2:
                self.words = [sorted(set(re.findall(r'\w+|[@#"!]', text.lower()))) for text in column]
            else:
                self.categories[name] = column.str.replace(r"\W", "_", regex=True).astype("category")

    def indicators(self) -> list[dict[str, int]]:
        """Returns a feature for each category, part of a time and word of each row."""
        rows = records(self.categories.join(self.calendar))
        return [dict.fromkeys([f"{key}={value}" for key, value in row.items()] + words, 1)
                for row, words in zip(rows, self.words)]

    def dense(self) -> pandas.DataFrame:
        """Returns the inputs of trees. Texts are reduced to the 100 most frequent words of the warm-up."""
        frequent = pandas.Series(self.words[:self.warmup]).explode().value_counts().index[:100]
        words = {f"word{i}": [float(word in row) for row in self.words] for i, word in enumerate(frequent)}
        parts = [self.numbers, self.times, self.calendar, self.categories, pandas.DataFrame(words, self.numbers.index)]
        return pandas.concat(parts, axis=1)


def records(table: pandas.DataFrame) -> list[dict[str, Any]]:
    """Returns the rows of a table without their missing values."""
    return [{key: value for key, value in zip(table.columns, row[1:]) if pandas.notna(value)}
            for row in table.itertuples()]


class Learner(Protocol):
    """A learner of one stream, whose rows it knows by their numbers."""

    def answer(self, row: int) -> Answer: ...

    def learn(self, row: int) -> None: ...


class VowpalWabbit:
    """Has its default learning rates. Numbers and targets are standardized by the warm-up."""

    def __init__(self, stream: Stream) -> None:
        self.stream = stream
        first = stream.numbers[:stream.warmup]
        numbers = records((stream.numbers - first.mean()) / first.std().replace(0, 1))
        self.lines = ["| " + " ".join(f"{key}:{value}" for key, value in (row | indicators).items())
                      for row, indicators in zip(numbers, stream.indicators())]
        self.mean = fmean(stream.truth[:stream.warmup])
        self.deviation = float(numpy.std(stream.truth[:stream.warmup]))
        options = f" --oaa {stream.labels} --loss_function logistic --probabilities" if stream.labels else ""
        self.model = vowpalwabbit.Workspace("--quiet" + options)

    def answer(self, row: int) -> Answer:
        answer = self.model.predict(self.lines[row])
        return list(answer) if self.stream.labels else [self.mean + answer * self.deviation]

    def learn(self, row: int) -> None:
        truth = self.stream.truth[row]
        label = truth + 1 if self.stream.labels else (truth - self.mean) / self.deviation
        self.model.learn(f"{label} {self.lines[row]}")


class LightGBM:
    """Is retrained on all labeled rows after every 500 of them, and after every 100 during the warm-up."""

    def __init__(self, stream: Stream) -> None:
        self.stream = stream
        self.data = stream.dense()
        self.options: dict[str, Any] = {"verbose": -1, "num_threads": 1, "force_col_wise": True}
        self.answers: list[Answer] = []
        # With the defaults, probabilities are overconfident.
        if stream.labels:
            self.options |= {"objective": "binary", "num_iterations": 50, "lambda_l2": 1}
        if stream.labels > 2:
            self.options |= {"objective": "multiclass", "num_class": stream.labels, "num_leaves": 15}

    def answer(self, row: int) -> Answer:
        answer = self.answers[row]
        return [1 - answer[0], answer[0]] if self.stream.labels == 2 else answer

    def learn(self, row: int) -> None:
        known = row + 1
        if known % (100 if known < self.stream.warmup else 500) == 0:
            model = lightgbm.train(self.options, lightgbm.Dataset(self.data[:known], self.stream.truth[:known]))
            self.answers = numpy.asarray(model.predict(self.data, num_threads=1)).reshape(len(self.data), -1).tolist()


class River:
    """Adapts a model of River."""

    def __init__(self, stream: Stream, model: Any, rows: list[dict[str, Any]]) -> None:
        self.stream = stream
        self.model = model
        self.rows = rows

    def answer(self, row: int) -> Answer:
        if not self.stream.labels:
            return [self.model.predict_one(self.rows[row])]
        probabilities = self.model.predict_proba_one(self.rows[row])
        return [probabilities.get(label, 0) for label in range(self.stream.labels)]

    def learn(self, row: int) -> None:
        self.model.learn_one(self.rows[row], self.stream.truth[row])


def river_forest(stream: Stream) -> River:
    """Returns an adaptive random forest of ten trees. Those of a regression consider all inputs at each split."""
    rows = records(stream.dense())
    nominal = list(stream.categories)
    if stream.labels:
        return River(stream, forest.ARFClassifier(nominal_attributes=nominal, seed=1), rows)
    model = forest.ARFRegressor(nominal_attributes=nominal, max_features=1.0, leaf_prediction="mean", seed=1)
    return River(stream, model, rows)


def river_linear(stream: Stream) -> River:
    """Returns a linear model with AdaGrad. Numbers and targets are standardized by running means and variances."""
    rows = [row | indicators for row, indicators in zip(records(stream.numbers), stream.indicators())]
    scaler = (compose.SelectType(float) | preprocessing.StandardScaler()) + compose.SelectType(int)
    if stream.labels:
        return River(stream, scaler | linear_model.SoftmaxRegression(optim.AdaGrad()), rows)
    model = preprocessing.TargetStandardScaler(linear_model.LinearRegression(optim.AdaGrad()))
    return River(stream, scaler | model, rows)


def errors(stream: Stream, learner: Learner, delay: int, floor: float) -> list[float]:
    """Returns the errors with prompt and late labels.

    One pass gives both: a learner that knows n labels answers row n if they are prompt, and row n + delay if not.
    """
    losses: dict[int, list[float]] = {0: [], delay: []}
    for known in range(len(stream.truth)):
        for ahead, found in losses.items():
            row = known + ahead
            if stream.warmup <= row < len(stream.truth):
                answer = learner.answer(row)
                truth = stream.truth[row]
                found.append(-math.log(max(answer[truth], floor)) if stream.labels else (answer[0] - truth) ** 2)
        learner.learn(known)
    return [fmean(found) if stream.labels else math.sqrt(fmean(found)) for found in losses.values()]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("table")
    parser.add_argument("--regression", action="store_true")
    parser.add_argument("--warmup", type=int, required=True, help="number of first rows whose answers do not count")
    parser.add_argument("--delay", type=int, required=True, help="number of rows by which labels are late")
    parser.add_argument("--floor", type=float, required=True, help="lowest probability in the log loss")
    args = parser.parse_args()
    stream = Stream(args.table, args.regression, args.warmup)

    def best(*learners: Learner) -> list[float]:
        return [min(both) for both in zip(*(errors(stream, learner, args.delay, args.floor) for learner in learners))]

    print(json.dumps({
        "Vowpal Wabbit": best(VowpalWabbit(stream)),
        "LightGBM": best(LightGBM(stream)),
        "River": best(river_linear(stream), river_forest(stream)),
    }))


if __name__ == "__main__":
    main()
