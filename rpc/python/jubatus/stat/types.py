# Code generated from the service tables by go generate. DO NOT EDIT.
"""The structs that the service takes and returns."""

from typing import Any, Dict, List, Mapping, Tuple, Union

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *
