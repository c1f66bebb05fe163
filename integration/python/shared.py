"""Tests that an estimator behaves like an ordinary object under threads, forks, copies and signals."""

import concurrent.futures
import copy
import multiprocessing
import os
import pickle
import signal
import tempfile
import threading
import unittest
from unittest import mock

import numpy as np

import jubatus
from jubatus.estimators import JubatusClassifier

FORK = multiprocessing.get_context("fork")
ROWS, LABELS = [{"word": "a"}, {"word": "b"}], ["a", "b"]


def counts(model):
    return model._client().get_labels()


def teach(model, label):
    return counts(model.partial_fit([{"word": label}], [label]))


class Shared(unittest.TestCase):
    def setUp(self):
        self.model = JubatusClassifier().fit(ROWS, LABELS)
        self.addCleanup(self.model.close)

    def fork(self, function):
        """Forks now, and returns a function that makes the child call function and returns the result."""
        parent, child = FORK.Pipe()
        process = FORK.Process(target=lambda: child.recv() and child.send(function()), daemon=True)
        process.start()
        child.close()

        def call():
            parent.send(True)
            result = parent.recv()
            process.join()
            return result

        return call

    def test_threads_lose_nothing(self):
        for model, before in (JubatusClassifier(), []), (pickle.loads(pickle.dumps(self.model)), LABELS):
            together = threading.Barrier(6)

            def work(label):
                together.wait()
                teach(model, label)
                np.testing.assert_allclose(model.predict_proba(ROWS).sum(axis=1), 1)

            with concurrent.futures.ThreadPoolExecutor(6) as threads:
                list(threads.map(work, "uvwxyz"))
            self.assertEqual(list(model.classes_), [*before, *"uvwxyz"])
            self.assertEqual(counts(model), dict.fromkeys(model.classes_, 1))

    def test_a_refused_table_adds_no_class(self):
        self.assertRaises(TypeError, self.model.partial_fit, [{"word": object()}], ["c"])
        self.assertEqual(list(self.model.classes_), LABELS)

    def test_a_failed_first_call_keeps_what_it_has_learned(self):
        config = {"method": "PA", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}
        model = JubatusClassifier(config)
        with self.assertRaises(jubatus.RPCError) as caught:
            model.partial_fit([[1]] * 1000 + [[np.inf]], ["a"] * 1001)
        self.assertEqual(caught.exception.learned, 1000)
        self.assertEqual(counts(model.partial_fit([[2]], ["b"])), {"a": 1000, "b": 1})

    def test_a_subclass_sees_only_its_own_instance(self):
        class Recording(JubatusClassifier):
            def predict_proba(self, X):
                self.last = X
                return super().predict_proba(X)

            def __del__(self):
                self.close()

        model = Recording().fit(ROWS, LABELS)
        for _ in range(2):
            self.assertEqual(list(model.predict(ROWS)), LABELS)
        self.assertIs(model.last, ROWS)

    def test_a_query_survives_fit(self):
        def rows():
            self.model.fit(ROWS, ["x", "y"])
            yield from ROWS

        self.assertEqual(list(self.model.predict(rows())), LABELS)
        self.assertEqual(list(self.model.predict(ROWS)), ["x", "y"])

    def test_a_fork_has_the_model_of_its_moment(self):
        first = self.fork(lambda: teach(self.model, "first"))
        teach(self.model, "parent")
        second = self.fork(lambda: teach(self.model, "second"))
        self.assertEqual(set(first()), {"a", "b", "first"})
        self.assertEqual(set(counts(self.model)), {"a", "b", "parent"})
        self.model.close()
        self.assertEqual(set(second()), {"a", "b", "parent", "second"})

    def test_fork_while_a_thread_learns(self):
        inside, forked = threading.Event(), threading.Event()

        def rows():
            inside.set()
            forked.wait()
            yield from ROWS

        with concurrent.futures.ThreadPoolExecutor() as threads:
            threads.submit(self.model.partial_fit, rows(), LABELS)
            inside.wait()
            child = self.fork(lambda: teach(self.model, "a"))
            forked.set()
        self.assertEqual(child(), {"a": 2, "b": 1})
        self.assertEqual(counts(self.model), {"a": 2, "b": 2})

    def test_copies_are_independent(self):
        for duplicate in copy.copy, copy.deepcopy:
            self.assertEqual(teach(duplicate(self.model), "a"), {"a": 2, "b": 1})

    def test_it_outlives_the_temporary_folder(self):
        with tempfile.TemporaryDirectory() as parent:
            with tempfile.TemporaryDirectory(dir=parent) as folder, mock.patch("tempfile.tempdir", folder):
                self.model.fit(ROWS, LABELS)
            self.assertEqual(counts(copy.copy(self.model)), {"a": 1, "b": 1})

    def test_a_signal_handler_can_pickle(self):
        saved = []
        previous = signal.signal(signal.SIGTERM, lambda *_: saved.append(pickle.dumps(self.model)))
        self.addCleanup(signal.signal, signal.SIGTERM, previous)

        def rows():
            signal.raise_signal(signal.SIGTERM)
            yield from ROWS

        self.model.partial_fit(rows(), LABELS)
        self.assertEqual(counts(pickle.loads(saved[0])), {"a": 1, "b": 1})

    def test_save_does_not_use_the_connection_that_a_signal_may_interrupt(self):
        self.model.fit(np.eye(120), LABELS * 60)  # so wide that save also asks for the columns
        connection = self.model._client().get_client()
        with tempfile.TemporaryDirectory() as folder, mock.patch.object(connection, "send_request", None):
            path = os.path.join(folder, "model.jubatus")
            self.model.save(path)
            self.assertEqual(counts(JubatusClassifier.load(path)), {"a": 60, "b": 60})

    def test_a_killed_server_is_an_error(self):
        server = self.model._model._program._process.child
        os.kill(server.pid, signal.SIGKILL)
        server.wait()
        self.assertRaisesRegex(jubatus.TransportError, "model is lost", self.model.partial_fit, ROWS, LABELS)
        self.assertEqual(counts(self.model.fit(ROWS, LABELS)), {"a": 1, "b": 1})

    def test_the_server_ends_with_the_estimator(self):
        model = JubatusClassifier().fit(ROWS, LABELS)
        server = model._model._program._process.child
        del model
        self.assertEqual(server.poll(), 0)


if __name__ == "__main__":
    unittest.main()
