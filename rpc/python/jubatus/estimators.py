"""Estimators for scikit-learn, which must be installed. Each runs a program of its own, as jubatus.local does."""

import copy
import importlib
import itertools
import json
import os
import random
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, TypeVar

from . import _forward, _labels, _locks, _model, _modelfile, _ngrams, _notations, _stored_columns, _tables
from . import program as _program
from .classifier.client import Classifier as _Classifier
from .common import _chunks, _forms, _values
from .common.client import _first_argument
from .msgpack import packb as _packb
from .regression.client import Regression as _Regression

__all__ = ["JubatusClassifier", "JubatusRegressor"]

_numpy: Any = importlib.import_module("numpy")
_base: Any = importlib.import_module("sklearn.base")
_validation: Any = importlib.import_module("sklearn.utils.validation")

_Self = TypeVar("_Self", bound="_Estimator")

_WEIGHT = _modelfile.WEIGHT
_MAX_DECLARATIONS = 1 << 15  # the limit of a configuration

# The attributes of a fitted estimator. is_fitted_ is set last and removed first, because queries take no lock.
_LEARNED = ("is_fitted_", "_model", "_columns", "_declared", "_weighted", "_ordered", "_spellings", "classes_",
            "n_features_in_", "feature_names_in_", "_present_forms", "_may_have_times")


def _table(X: Any) -> _tables.Table:
    if isinstance(X, _numpy.matrix) or hasattr(X, "__array__") and not hasattr(X, "__len__"):
        X = _numpy.asarray(X)
    return _tables.Table(X)


def _label(value: Any) -> str | None:
    """Returns the text for a class. True and 1 are the same class, as in numpy."""
    return _values.name(int(value) if isinstance(value, (bool, _numpy.bool_)) else value)


def _weights(sample_weight: Any, rows: int) -> Any:
    """Returns an array with a weight for each row, or raises ValueError."""
    try:
        weights = _numpy.asarray(sample_weight, dtype=float)
    except (TypeError, ValueError) as error:
        raise ValueError("sample_weight must have numbers: %s" % error) from error
    if weights.shape not in ((), (rows,)):
        raise ValueError("sample_weight has the shape %s, but X has %d rows" % (weights.shape, rows))
    if not (_numpy.isfinite(weights) & (weights >= 0)).all():
        raise ValueError("sample_weight must be finite and not negative")
    return _numpy.broadcast_to(weights, rows)


def _declarable(config: Any) -> dict[str, Any] | None:
    """Returns a configuration as a dictionary if it has edition 3 of the method adaptive, and otherwise None."""
    try:
        if isinstance(config, os.PathLike) or isinstance(config, str) and not config.lstrip().startswith("{"):
            with open(config, encoding="utf-8") as file:
                config = file.read()
        if isinstance(config, str):
            config, _ = json.JSONDecoder().raw_decode(config.lstrip())
        if config["edition"] >= 3 and config["method"] == "adaptive" and config.get("converter") in (None, "auto"):
            return dict(config, columns={**(config.get("columns") or {})})
    except (OSError, ValueError, TypeError, KeyError):
        pass  # it is a model file, has edition 1, or the program reports what is wrong
    return None


def _has_history(columns: Mapping[str, Any]) -> bool:
    """Reports whether some declarations keep the history of the ids in a column."""
    return any(isinstance(each, Mapping) and each.get("history") for each in columns.values())


class _Estimator(_base.BaseEstimator):  # type: ignore[misc]
    _SERVICE: Any = None
    _CONFIG: Mapping[str, Any] = {}
    _declared: dict[str, Any] | None  # the configuration, if it can declare columns
    _present_forms = False  # whether the model is known to have no values in their earlier forms
    _may_have_times = False  # whether the first table has dates, or names that could stand for years or periods
    ngrams = False  # for stored pickles that lack the attribute

    def __init__(self, config: Mapping[str, Any] | _modelfile.Path | None = None, passes: int | None = None,
                 shuffle: bool = True, program: _modelfile.Path | None = None, ngrams: bool = False) -> None:
        self.config = config
        self.passes = passes
        self.shuffle = shuffle
        self.program = program
        self.ngrams = ngrams

    def fit(self: _Self, X: Any, y: Any, sample_weight: Any = None) -> _Self:
        """Learns a new model. By default, it learns the rows once, in random order.

        If the rows have times of events, it answers the latest ones before it learns them. Its quantiles and
        thresholds are then from these answers.
        With another method or edition than the default, it learns a small table several times.
        sample_weight says how much each row counts; 0 leaves it out.
        """
        with _locks.of(self), _chunks.Spool() as examples:
            self._forget()
            self._encode(examples, X, y, sample_weight)
            usual = 1 if self._declared else min(max(1, 1000 // len(examples)), 10)
            passes = self.passes or usual
            if passes > 1 or not self._fit_forward(examples):
                self._train(examples, passes, self.shuffle)
        return self

    def _fit_forward(self, examples: _chunks.Spool) -> bool:
        """Replaces the empty model by one that has learned the examples, if they have times of events."""
        if self._declared is None or not self._may_have_times:
            return False
        content = _forward.fit(self._SERVICE.SERVICE, self._declared, examples, self.shuffle, self.program)
        if content is None:
            return False
        self._model = _model.Model(self._SERVICE, None, content)
        self._set_fitted()
        return True

    def save(self, path: _modelfile.Path) -> None:
        """Writes a model file for "jubatus serve", "jubatus model create --from" and load."""
        with _locks.of(self):
            _validation.check_is_fitted(self, "is_fitted_")
            content = self._model.content()
            config = _modelfile.describe(content).config

            self._client()  # starts the server of a copy
            with self._model.separate_client() as client:
                note = self._note(client)
                if self._columns.zeros is not None:
                    config = self._with_rare_columns(config, client)
        _modelfile.write(path, _modelfile.rewrite(content, config, note))

    @classmethod
    def load(cls: type[_Self], path: _modelfile.Path, program: _modelfile.Path | None = None) -> _Self:
        """Returns an estimator with the model of save, "jubatus learn" or "jubatus model export"."""
        estimator = cls(program=program)
        config = estimator._open(path)
        estimator._declared = _declarable(config)
        estimator._publish_columns()
        estimator._set_fitted()

        # With this, fit and clone start a new model of the same kind.
        estimator.config = unweighted = copy.deepcopy(config)
        if estimator._weighted:
            del unweighted["columns"][_WEIGHT]
        return estimator

    def close(self) -> None:
        """Ends the program and forgets the model. That also happens when the estimator is no longer used."""
        with _locks.of(self):
            model = self.__dict__.get("_model")
            self._forget()
            if model is not None:
                model.close()

    def _forget(self) -> None:
        """Drops the model. Its server ends when the queries of other threads have finished."""
        for name in _LEARNED:
            self.__dict__.pop(name, None)

    def _fitted(self, kind: type[_Self]) -> _Self:
        """Returns a view for one query, whose attributes no other thread replaces. Raises NotFittedError.

        kind is a class of this module, because the __del__ of a subclass may close the model.
        """
        view = object.__new__(kind)
        view.__dict__ = self.__dict__.copy()
        if "is_fitted_" not in view.__dict__:
            with _locks.of(self):  # another thread may be in fit
                _validation.check_is_fitted(self, "is_fitted_")
                view.__dict__ = self.__dict__.copy()
        return view

    def _note(self, client: Any) -> dict[str, Any]:
        """Returns what load needs besides the model."""
        return {"columns": _stored_columns.record(self._columns)}

    def _with_rare_columns(self, config: dict[str, Any], client: Any) -> dict[str, Any]:
        """Returns a configuration with which a server omits the zeros that this estimator does."""
        declared = _declarable(config)
        complete = False
        if declared is not None:
            complete = _stored_columns.declare_rare(self._columns, client.get_columns(), declared["columns"])
        if not complete:
            warnings.warn("the model has learned columns that are mostly 0 without their zeros; "
                          "callers of a server must omit these zeros, too")
        return declared or config

    def _open(self, path: _modelfile.Path) -> dict[str, Any]:
        """Takes the model, columns and labels of a file, and returns its configuration."""
        with open(path, "rb") as file:
            content = file.read()
        try:
            service, config, note = _modelfile.describe(content)
        except ValueError as error:
            raise ValueError("cannot load %s: %s" % (path, error)) from None
        if service != self._SERVICE.SERVICE:
            raise ValueError("%s cannot load %s: its model has the type %s" % (type(self).__name__, path, service))

        self._model = _model.Model(self._SERVICE, None, content)
        self._restore(note, config)
        return config

    def _restore(self, note: Mapping[str, Any], config: Mapping[str, Any]) -> None:
        """Sets the attributes that follow from the model and from the result of _note, which may be empty."""
        client = self._client()
        learned = client.get_columns() if config.get("edition", 1) >= 2 else []
        declared = config.get("columns") or {}
        self._weighted = _WEIGHT in declared
        self._ordered = _has_history(declared)
        self._columns = _stored_columns.restore(note.get("columns"), learned, declared, type(self).__name__)

    def _publish_columns(self) -> None:
        """Sets scikit-learn's attributes for the columns of a file."""
        if self._columns.ordered:
            self.n_features_in_ = self._columns.width
        if self._columns.ordered and self._columns.named:
            self.feature_names_in_ = _numpy.array(self._columns.names, dtype=object)

    def _begin(self, X: Any, table: _tables.Table) -> None:
        """Prepares the model for its first table."""
        columns = _tables.Columns(table, type(self).__name__)
        path = self._model_file()
        if path is None:
            self._columns = columns
            self._present_forms = True
            zoned = self._declare(table)
            self._model = _model.Model(self._SERVICE, self._declared or self.config or self._CONFIG)
            self._drop_unknown_zones(zoned)
        elif self._continue_file(path, table, columns):
            self._publish_columns()
            return
        else:
            self._columns = columns

        if table.ordered:
            self.n_features_in_ = table.width
        if table.ordered and all(isinstance(name, str) for name in _values.columns(X) or [None]):
            self.feature_names_in_ = _numpy.array(table.names, dtype=object)

    def _model_file(self) -> _modelfile.Path | None:
        """Returns config if it names a model file."""
        if isinstance(self.config, (str, os.PathLike)) and _program._is_model(os.fspath(self.config)):
            return self.config
        return None

    def _continue_file(self, path: _modelfile.Path, table: _tables.Table, own: _tables.Columns) -> bool:
        """Opens a model file that is given as config. Reports whether it has the table's columns, and their order.

        own are the table's columns. They lose their names if the model knows them by position.
        """
        self._declared = None
        config = self._open(path)
        if self.ngrams and not _ngrams.has_any(config.get("columns") or {}):
            raise ValueError("ngrams needs a new model: that of %s has learned without n-grams" % path)

        try:
            positions = self._columns._match(table)
        except ValueError as error:
            warnings.warn("the columns of X may be new to the model of %s: %s" % (path, error))
            return False

        if positions and isinstance(self._columns, _stored_columns.ModelColumns):
            own.names = None
        return self._columns.ordered

    def _encode(self, spool: _chunks.Spool, X: Any, y: Any, sample_weight: Any) -> None:
        """Checks a table, and adds its encoded examples to a spool."""
        examples = self._examples(X, y, sample_weight)  # this also creates or opens the model
        with self._learned_forms():
            spool.extend(examples)

    def _learned_forms(self) -> _forms.Call:
        return _forms.Call(self._client().jubatus_client, self._present_forms)

    def _examples(self, X: Any, y: Any, sample_weight: Any) -> Iterator[bytes]:
        """Checks a table, and returns its encoded examples."""
        table, targets = _table(X), _validation.column_or_1d(y, warn=True)
        if table.count != len(targets) or not table.count:
            raise ValueError("X has %d rows and y has %d; both need the same number, from 1"
                             % (table.count, len(targets)))
        weights = None if sample_weight is None else _weights(sample_weight, len(targets))
        if not hasattr(self, "is_fitted_"):
            if weights is not None and not weights.any():
                raise ValueError("sample_weight must have a weight that is not zero")
            self._begin(X, table)
        if weights is not None and not self.__dict__.get("_weighted"):
            raise ValueError('sample_weight needs a model with "edition": 3, "method": "adaptive", '
                             'no converter but "auto", and no weight column of its own. '
                             'A model from a file must have been fitted by an estimator')
        data = self._columns.data(table, True, self._key, None if weights is None else (_WEIGHT, weights))
        pairs = zip(self._targets(targets), _first_argument("train", data))
        examples = (b"\x92" + _packb(target) + datum for target, datum in pairs)
        return examples if weights is None else itertools.compress(examples, weights)

    def _declare(self, table: _tables.Table) -> list[str]:
        """Adds the kinds of a table's columns and the column of weights to the configuration, if it can have them.

        Returns the keys that have got a zone.
        """
        self._declared, self._weighted = _declarable(self.config or self._CONFIG), False
        if self._declared is None and self.ngrams:
            raise ValueError('ngrams needs a model with "edition": 3, "method": "adaptive" and no converter but "auto"')
        if self._declared is None:
            return []
        columns = self._declared["columns"]
        self._ordered = _has_history(columns)
        kinds = [kind.get("kind") if isinstance(kind, Mapping) else kind for kind in columns.values()]
        self._weighted = "weight" not in kinds and _WEIGHT not in columns
        if self._weighted:
            columns[_WEIGHT] = "weight"

        def undeclared(name: str) -> bool:
            # The declaration of an object, such as ignored, also applies to its members.
            return not _stored_columns.roots(self._key(name)) & columns.keys()

        notations = _notations.of(table, self._columns, undeclared, self.program)
        self._may_have_times = bool(notations) or self._columns.named or not table.ordered
        written = {name: each for name, each in notations.items() if each is not None}
        for name, kind in {**self._columns.declarations(table), **written}.items():
            if len(columns) < _MAX_DECLARATIONS:
                columns.setdefault(self._key(name), kind)
        if self.ngrams:
            _ngrams.declare(table, self._columns, columns, self._key, notations)
        return [self._key(name) for name, each in written.items() if "zone" in each and self._key(name) in columns]

    def _drop_unknown_zones(self, keys: list[str]) -> None:
        """Replaces the empty model by one without the zones of some keys, if the program does not start with them."""
        if not keys or self._declared is None:
            return
        try:
            self._model.client(self.program)
        except _program.StartError:  # the next start reports any other cause
            for key in keys:
                del self._declared["columns"][key]["zone"]
            self._model = _model.Model(self._SERVICE, self._declared)

    def _key(self, name: str) -> str:
        """Returns the key for a column. None has that of the weights, and no two have the same."""
        return name + "_" if name.startswith(_WEIGHT) and self.__dict__.get("_weighted") else name

    def _targets(self, y: Any) -> Iterable[Any]:
        return map(float, _validation.check_array(y, ensure_2d=False, dtype=float, input_name="y"))

    def _train(self, examples: _chunks.Spool, passes: int, shuffle: bool) -> None:
        indexes, order = examples.indexes(), random.Random(0)
        if self.__dict__.get("_ordered"):
            shuffle = False  # the history of a shuffled row would have labels from its future
        with self._model.updating(self.program) as client:
            for _ in range(passes if examples else 0):
                if shuffle:
                    order.shuffle(indexes)
                begin = client.jubatus_client._beginner("train", True, _chunks.COUNT)  # True keeps the order
                _chunks.Update(begin, in_order=not shuffle).send(_chunks.split(examples.read(indexes)))
        self._set_fitted()

    def _set_fitted(self) -> None:
        self._model.copy_on_fork()  # not sooner, because a fork would wait for the whole fit
        self.is_fitted_ = True

    def _train_more(self, X: Any, y: Any, sample_weight: Any, classes: Iterable[Any] | None = None) -> None:
        with _locks.of(self), _chunks.Spool() as examples:
            if not hasattr(self, "is_fitted_"):
                self._forget()  # what a failed call has left

            before = self.__dict__.copy()
            try:
                self._encode(examples, X, y, sample_weight)
                if classes is not None:
                    self._targets(_numpy.asarray(list(classes)))
            except BaseException:
                self.__dict__.update(before)  # a refused table adds no classes
                raise

            try:
                self._train(examples, 1, bool(self.shuffle and self.__dict__.get("_declared")))
            except BaseException as error:
                if getattr(error, "learned", 0) or getattr(error, "uncertain", 0):
                    self._set_fitted()  # the caller may continue with the remaining rows
                raise

    def _ask(self, method: str, X: Any, convert: Callable[[list[Any]], Any], *further: Any) -> Any:
        """Returns an array with the answers. convert returns it for the result of a call with further arguments."""
        data = _first_argument(method, self._columns.data(_table(X), False, self._key))
        with self._learned_forms():
            answers = _chunks.answers(self._client().jubatus_client._beginner(method, *further), data, convert)
        return _numpy.concatenate(answers)

    def _client(self) -> Any:
        """Returns the client of the program, which it starts if necessary."""
        return self._model.client(self.program)

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.input_tags.allow_nan = tags.input_tags.sparse = tags.input_tags.string = True
        return tags

    def _more_tags(self) -> dict[str, Any]:
        """Returns the tags for scikit-learn before 1.6."""
        return {"allow_nan": True, "X_types": ["2darray", "sparse", "string"],
                "_xfail_checks": {"check_sample_weights_invariance": "the order of the rows matters"}}

    def __getstate__(self) -> dict[str, Any]:
        """Returns the attributes, with a saved model instead of the program."""
        with _locks.of(self):
            state = dict(self.__dict__)
            if "is_fitted_" not in state:
                return {name: value for name, value in state.items() if name not in _LEARNED}
            state["_saved"] = state.pop("_model").content()
            state["_columns"] = copy.deepcopy(self._columns)  # partial_fit changes them
            return state

    def __setstate__(self, state: dict[str, Any]) -> None:
        self.__dict__.update(state)
        if "_saved" in state:
            self._model = _model.Model(self._SERVICE, None, self.__dict__.pop("_saved"))
            self._model.copy_on_fork()


class JubatusClassifier(_base.ClassifierMixin, _Estimator):  # type: ignore[misc]
    """A classifier for numbers, categories, texts and times, also with missing values.

    config is a configuration instead of the recommended one: a dictionary, JSON text or the name of a file. passes is
    how often fit learns all rows, and shuffle whether it changes their order. program is as for jubatus.local.
    With ngrams, a new model also learns pairs of words and sequences of characters from the columns of texts.
    """

    _SERVICE = _Classifier
    _CONFIG = {"edition": 3, "method": "adaptive", "parameter": {"probabilities": True}}

    def partial_fit(self, X: Any, y: Any, classes: Iterable[Any] | None = None,
                    sample_weight: Any = None) -> JubatusClassifier:
        """Learns the rows once. The default method shuffles them, unless shuffle is False.

        classes may name labels that have not occurred yet.
        """
        self._train_more(X, y, sample_weight, classes)
        return self

    @classmethod
    def load(cls, path: _modelfile.Path, program: _modelfile.Path | None = None,
             label_type: type | None = None) -> JubatusClassifier:
        """Returns a classifier with the model of save, "jubatus learn" or "jubatus model export".

        label_type is the type of the classes: str, int, float or bool. The default is the one that save has recorded,
        or else int or bool if all labels look like that.
        """
        estimator = super().load(path, program)
        if label_type is not None:
            labels = [estimator._spell(each) for each in estimator.classes_]
            classes = _labels.parse(labels, label_type.__name__)
            if classes is None:
                raise ValueError("cannot read the labels %s as %s" % (_tables._some(labels), label_type.__name__))
            estimator._set_classes(classes, labels)
        return estimator

    def _targets(self, y: Any) -> Iterable[Any]:
        shared: dict[str | None, str | None] = {}  # a text for each row would need much memory
        labels = [shared.setdefault(label, label) for label in map(_label, y)]
        if None in shared:
            raise ValueError("Unknown label type: labels are texts or integers, not %r" % y[labels.index(None)])
        self._add_classes(_numpy.unique(y))
        spellings = self.__dict__.get("_spellings", {})
        return map(spellings.get, labels, labels)

    def _add_classes(self, new: Any) -> None:
        known = self.__dict__.get("classes_", ())
        follows_file = not hasattr(self, "is_fitted_") and self._model_file() is not None
        if follows_file and _labels.type_name(new) == "bool" and set(known) <= {0, 1}:
            known = _numpy.array(known, dtype=bool)

        if not len(known):
            # Other clients of a served model send a bool as its name.
            self._spellings = {"0": "False", "1": "True"} if _labels.type_name(new) == "bool" else {}
            self.classes_: Any = new
        elif len(new) and isinstance(known[0], str) != isinstance(new[0], str):
            self.classes_ = _numpy.unique([self._spell(each) for each in [*known, *new]])
        elif len(new):
            self.classes_ = _numpy.unique(_numpy.concatenate([known, new]))

    def _spell(self, value: Any) -> str:
        """Returns the model's label for a class."""
        label = str(_label(value))
        return str(self.__dict__.get("_spellings", {}).get(label, label))

    def _note(self, client: Any) -> dict[str, Any]:
        unseen = set(map(self._spell, self.classes_)) - set(client.get_labels())
        return dict(super()._note(client), label_type=_labels.type_name(self.classes_), unseen_labels=sorted(unseen))

    def _restore(self, note: Mapping[str, Any], config: Mapping[str, Any]) -> None:
        super()._restore(note, config)
        labels = sorted({*self._client().get_labels(), *note.get("unseen_labels", ())})
        kind = note.get("label_type")
        classes = _labels.parse(labels, kind) if kind else _labels.infer(labels)
        if classes is None:
            warnings.warn("the model has learned labels that are not of the type %s, so its classes are texts" % kind)
            classes = labels
        self._set_classes(classes, labels)

    def _set_classes(self, classes: list[Any], labels: list[str]) -> None:
        self._spellings = {str(_label(each)): label for each, label in zip(classes, labels)}
        exact = _numpy.array(classes).tolist() == classes  # numpy turns a mix of large integers into floats
        self.classes_ = _numpy.array(sorted(classes), dtype=None if exact else object)

    def predict_proba(self, X: Any) -> Any:
        """Returns the probabilities of classes_ for each row; for other methods, the softmax of the scores."""
        return self._fitted(JubatusClassifier)._probabilities(X)

    def _probabilities(self, X: Any) -> Any:
        names = [self._spell(label).encode("utf-8", "surrogateescape") for label in self.classes_]

        def matrix(answers: list[Any]) -> Any:
            by_label: list[dict[bytes, float]] = [dict(answer) for answer in answers]
            rows = [[each.get(name, -_numpy.inf) for name in names] for each in by_label]
            return _numpy.array(rows).reshape(len(answers), len(names))

        scores = self._ask("classify", X, matrix)
        config, _ = json.JSONDecoder().raw_decode(self._client().get_config().lstrip())  # text may follow the JSON
        if (config.get("parameter") or {}).get("probabilities"):
            shares = _numpy.maximum(scores, 0)
            # A part is missing if another thread has added a label during this query.
            total = shares.sum(axis=1, keepdims=True)
            return _numpy.divide(shares, total, out=shares, where=(total > 0) & (total < 1 - 1e-9))
        odds = _numpy.exp(scores - scores.max(axis=1, keepdims=True))
        return odds / odds.sum(axis=1, keepdims=True)

    def predict(self, X: Any) -> Any:
        """Returns the most probable label for each row."""
        overridden = type(self).predict_proba is not JubatusClassifier.predict_proba
        fitted = self if overridden else self._fitted(JubatusClassifier)
        best = fitted.predict_proba(X).argmax(axis=1)
        return fitted.classes_[best]


class JubatusRegressor(_base.RegressorMixin, _Estimator):  # type: ignore[misc]
    """A regression, with the data and the parameters of JubatusClassifier."""

    _SERVICE = _Regression
    _CONFIG = {"edition": 3, "method": "adaptive"}

    def partial_fit(self, X: Any, y: Any, sample_weight: Any = None) -> JubatusRegressor:
        """Learns the rows once. The default method shuffles them, unless shuffle is False."""
        self._train_more(X, y, sample_weight)
        return self

    def predict(self, X: Any) -> Any:
        """Returns the estimate for each row."""
        return self._fitted(JubatusRegressor)._ask("estimate", X, lambda answers: _numpy.array(answers, dtype=float))

    def predict_quantiles(self, X: Any, levels: Any = (0.05, 0.95)) -> Any:
        """Returns the target's quantile for each row and level, from the model's latest errors."""
        wanted = [float(level) for level in _numpy.ravel(levels)]
        if not wanted or not all(0 < level < 1 for level in wanted):
            raise ValueError("levels must be above 0 and below 1, such as [0.05, 0.95], but they are %r" % wanted)

        def convert(answers: list[Any]) -> Any:
            return _numpy.array(answers, dtype=float).reshape(-1, len(wanted))

        return self._fitted(JubatusRegressor)._ask("estimate_quantiles", X, convert, wanted)
