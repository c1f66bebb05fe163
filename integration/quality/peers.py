"""Prints the accuracy or RMSE of Vowpal Wabbit and of LightGBM, both with their defaults.

The arguments are a table whose last column is the label, the number of rows that are learned
before the test, or 0 to test each row before it is learned, and "true" for a regression.
"""
import sys

import lightgbm
import numpy
import pandas
import vowpalwabbit

table, learned, regression = pandas.read_csv(sys.argv[1]), int(sys.argv[2]), sys.argv[3] == "true"
data, labels = table.iloc[:, :-1].copy(), table.iloc[:, -1]
truth = labels.to_numpy() if regression else labels.astype("category").cat.codes.to_numpy() + 1
data.columns = [f"c{i}" for i in range(data.shape[1])]


def figure(answers):
    if regression:
        return numpy.sqrt(numpy.mean((answers - truth[learned:]) ** 2))
    return numpy.mean(answers == truth[learned:])


def online():
    model = vowpalwabbit.Workspace("--quiet" if regression else f"--quiet --oaa {truth.max()} --loss_function logistic")
    answers = []
    for i, row in enumerate(data.itertuples(index=False)):
        values = [(k, v) for k, v in zip(data.columns, row) if not pandas.isna(v)]
        line = "| " + " ".join(f"{k}{'=' if isinstance(v, str) else ':'}{v}" for k, v in values)
        if i >= learned:
            answers.append(model.predict(line))
        if i < learned or not learned:
            model.learn(f"{truth[i]} {line}")
    return numpy.array(answers)


def trees():
    coded = data.apply(lambda c: c if pandas.api.types.is_numeric_dtype(c) else c.astype("category"))
    options = {"objective": "regression"} if regression else {"objective": "multiclass", "num_class": int(truth.max())}
    targets = truth[:learned] - (0 if regression else 1)
    model = lightgbm.train(options | {"verbose": -1, "num_threads": 1}, lightgbm.Dataset(coded[:learned], targets))
    answers = model.predict(coded[learned:], num_threads=1)
    return answers if regression else answers.argmax(axis=1) + 1


print(figure(online()), figure(trees()) if learned else "NaN")
