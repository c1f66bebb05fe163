"""Lets the program learn a table with times of events as jubatus learn does: it tests the latest rows first."""

import json
import os
from collections.abc import Mapping
from typing import Any

from . import _modelfile, _process, program
from .common import _chunks

_FEWEST_ROWS = 50  # the program tests no smaller table


def fit(service: str, config: Mapping[str, Any], examples: _chunks.Spool, shuffle: bool,
        path: _modelfile.Path | None) -> bytes | None:
    """Returns the content of a model file, or None if the caller must train the model. path is that of the program."""
    if len(examples) < _FEWEST_ROWS:
        return None

    with _process.TemporaryFolder() as folder:
        config_name = os.path.join(folder, "config")
        examples_name = os.path.join(folder, "examples")
        model_name = os.path.join(folder, "model")
        with open(config_name, "w", encoding="utf-8") as text:
            json.dump(config, text)
        with open(examples_name, "wb") as file:
            examples.copy_to(file)

        options = [] if shuffle else ["--keep_order"]
        program._run(path, "fit", *options, service, config_name, examples_name, model_name)
        if not os.path.exists(model_name):
            return None
        with open(model_name, "rb") as model:
            return model.read()
