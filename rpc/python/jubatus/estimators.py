"""Estimators for scikit-learn, which must be installed. Each runs a program of its own, as jubatus.local does."""

import importlib
import itertools
import os
import random
import tempfile
import weakref
from typing import Any, Dict, Iterable, Iterator, List, Mapping, Optional, TypeVar

from . import program as _program
from .common import _values

__all__ = ["JubatusClassifier", "JubatusRegressor"]

_numpy: Any = importlib.import_module("numpy")
_base: Any = importlib.import_module("sklearn.base")
_validation: Any = importlib.import_module("sklearn.utils.validation")

_Self = TypeVar("_Self", bound="_Estimator")

_BATCH = 500  # rows in a call


def _data(table: Any) -> List[Mapping[Any, Any]]:
    """Returns the rows of a DataFrame, a matrix, or a sequence of dictionaries or texts."""
    if hasattr(table, "tocsr"):
        matrix = table.tocsr()
        bounds = zip(matrix.indptr, matrix.indptr[1:])
        return [dict(zip(matrix.indices[start:end], matrix.data[start:end])) for start, end in bounds]
    data: List[Mapping[Any, Any]] = []
    for each in _values.rows(table):
        row = _values.row(each)
        if row is None and isinstance(each, str):
            row = {"text": each}
        elif row is None and not isinstance(each, (list, tuple)):
            raise ValueError("X must have two dimensions, or consist of dictionaries or texts")
        data.append(dict(enumerate(each)) if row is None else row)
    return data


def _batches(values: Iterable[Any]) -> Iterator[List[Any]]:
    rest = iter(values)
    return iter(lambda: list(itertools.islice(rest, _BATCH)), [])


class _Estimator(_base.BaseEstimator):  # type: ignore[misc]
    _SERVICE = ""
    _CONFIG: Mapping[str, Any] = {}

    def __init__(self, config: Optional[Mapping[str, Any]] = None, passes: Optional[int] = None,
                 shuffle: bool = True, program: Optional[str] = None) -> None:
        self.config = config
        self.passes = passes
        self.shuffle = shuffle
        self.program = program

    def fit(self: _Self, X: Any, y: Any) -> _Self:
        """Learns a new model. By default, it learns the rows in random order, and few of them several times."""
        self.close()
        examples = self._examples(X, y)
        order = random.Random(0)
        for _ in range(self.passes or min(max(1, 1000 // len(examples)), 10)):
            if self.shuffle:
                order.shuffle(examples)
            self._train(examples)
        return self

    def close(self) -> None:
        """Ends the program and forgets the model. That also happens when the estimator is no longer used."""
        services = self.__dict__.get("_services")
        if services is not None:
            services.close()
        for name in ("_services", "_saved", "classes_", "n_features_in_", "feature_names_in_", "is_fitted_"):
            self.__dict__.pop(name, None)

    def _examples(self, X: Any, y: Any) -> List[Any]:
        data, targets = self._read(X), _validation.column_or_1d(y, warn=True)
        if len(data) != len(targets) or not data:
            raise ValueError("X has %d rows and y has %d; both need the same number, from 1" % (len(data), len(y)))
        return list(zip(self._targets(targets), data))

    def _read(self, X: Any) -> List[Mapping[Any, Any]]:
        """Returns the data of a table. A matrix must have the columns of the first table."""
        shape: Any = getattr(X, "shape", ())
        data = _data(X)
        if len(shape) == 2 and not hasattr(self, "is_fitted_"):
            self.n_features_in_: int = shape[1]
            if hasattr(X, "columns") and all(isinstance(name, str) for name in X.columns):
                self.feature_names_in_ = _numpy.array(X.columns, dtype=object)
        if len(shape) != 2 or not hasattr(self, "n_features_in_"):
            return data
        names = list(getattr(self, "feature_names_in_", range(self.n_features_in_)))
        if hasattr(X, "columns") and hasattr(self, "feature_names_in_"):
            if not set(names) & set(X.columns):
                raise ValueError("X has none of the columns that were learned: %s" % names)
            return data
        if shape[1] != len(names):
            raise ValueError("X has %d features, but %d were learned" % (shape[1], len(names)))
        keys = dict(zip(getattr(X, "columns", range(len(names))), names))
        return [{keys[key]: value for key, value in row.items()} for row in data]

    def _targets(self, y: Any) -> List[Any]:
        return [float(value) for value in y]

    def _train(self, examples: List[Any]) -> None:
        for batch in _batches(examples):
            self._client().train(batch)
        self.is_fitted_ = True

    def _ask(self, method: str, X: Any) -> List[Any]:
        _validation.check_is_fitted(self, "is_fitted_")
        return [answer for batch in _batches(self._read(X)) for answer in getattr(self._client(), method)(batch)]

    def _client(self) -> Any:
        """Returns the client of the program, which it starts if necessary."""
        if "_services" not in self.__dict__:
            with tempfile.TemporaryDirectory(prefix="jubatus-") as folder:
                model = os.path.join(folder, "model.jubatus")
                if "_saved" in self.__dict__:
                    with open(model, "wb") as file:
                        file.write(self._saved)
                config: Any = model if "_saved" in self.__dict__ else self.config or self._CONFIG
                services = _program.local(config, program=self.program, timeout=0)
                getattr(services, self._SERVICE)
            self._services: _program.Local = services
            weakref.finalize(self, services.close)
            self.__dict__.pop("_saved", None)
        return getattr(self._services, self._SERVICE)

    def __getstate__(self) -> Dict[str, Any]:
        """Returns the attributes, with a saved model instead of the program."""
        state = dict(self.__dict__)
        if state.pop("_services", None) is not None:
            path, = self._client().save("estimator-" + os.urandom(8).hex()).values()
            with open(path, "rb") as file:
                state["_saved"] = file.read()
            os.remove(path)
        return state

    def __setstate__(self, state: Dict[str, Any]) -> None:
        self.__dict__.update(state)


class JubatusClassifier(_base.ClassifierMixin, _Estimator):  # type: ignore[misc]
    """A classifier for numbers, categories, texts and times, also with missing values.

    config is a configuration instead of the recommended one. passes is how often fit learns all rows, and shuffle
    whether it changes their order. program is as for jubatus.local.
    """

    _SERVICE = "classifier"
    _CONFIG = {"edition": 2, "method": "adaptive", "parameter": {"probabilities": True}}

    def partial_fit(self, X: Any, y: Any, classes: Optional[Iterable[Any]] = None) -> "JubatusClassifier":
        """Learns the rows once, in their order. classes may name labels that have not occurred yet."""
        if classes is not None:
            self._targets(_numpy.asarray(list(classes)))
        self._train(self._examples(X, y))
        return self

    def _targets(self, y: Any) -> List[Any]:
        labels = [_values.name(label) for label in y]
        if None in labels:
            raise ValueError("Unknown label type: labels are texts or integers, not %r" % y[labels.index(None)])
        known = self.__dict__.get("classes_")
        self.classes_: Any = _numpy.unique(y if known is None else _numpy.concatenate([known, y]))
        return labels

    def predict_proba(self, X: Any) -> Any:
        """Returns the probabilities of classes_ for each row; for other methods, the softmax of the scores."""
        answers = [dict(scores) for scores in self._ask("classify", X)]
        names = [_values.name(label) for label in self.classes_]
        scores = _numpy.array([[each.get(name, -_numpy.inf) for name in names] for each in answers])
        scores = scores.reshape(len(answers), len(names))
        if ((self.config or self._CONFIG).get("parameter") or {}).get("probabilities"):
            return _numpy.maximum(scores, 0)
        odds = _numpy.exp(scores - scores.max(axis=1, keepdims=True))
        return odds / odds.sum(axis=1, keepdims=True)

    def predict(self, X: Any) -> Any:
        """Returns the most probable label for each row."""
        best = self.predict_proba(X).argmax(axis=1)
        return self.classes_[best]


class JubatusRegressor(_base.RegressorMixin, _Estimator):  # type: ignore[misc]
    """A regression, with the data and the parameters of JubatusClassifier."""

    _SERVICE = "regression"
    _CONFIG = {"edition": 2, "method": "adaptive"}

    def partial_fit(self, X: Any, y: Any) -> "JubatusRegressor":
        """Learns the rows once, in their order."""
        self._train(self._examples(X, y))
        return self

    def predict(self, X: Any) -> Any:
        """Returns the estimate for each row."""
        return _numpy.array(self._ask("estimate", X), dtype=float)
