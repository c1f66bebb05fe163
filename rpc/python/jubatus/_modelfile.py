"""Reads and replaces a model file's configuration and an estimator's note. See docs/internals/formats.md."""

import contextlib
import json
import os
import struct
import tempfile
import zlib
from typing import Any, NamedTuple, Union

from .msgpack import packb, unpackb

Path = Union[str, "os.PathLike[str]"]

WEIGHT = "jubatus:sample_weight"  # the key of an example's weight

_MAGIC = b"jubatus\0"
_HEADER = struct.Struct(">28sIQQ")  # the magic and versions, the checksum, and the lengths of the two blocks
_TYPE, _ID, _CONFIG = 2, 3, 4  # positions in the system block
_NOTE = "estimator "  # precedes the JSON of a note


class Description(NamedTuple):
    service: str
    config: dict[str, Any]  # without the note
    note: dict[str, Any]  # what an estimator knows besides the model; may be empty


def describe(content: bytes) -> Description:
    """Returns what a file says about its model, or raises ValueError."""
    _, system, _ = _split(content)
    text = system[_CONFIG].decode("utf-8", "surrogateescape")
    config, _ = json.JSONDecoder().raw_decode(text.lstrip())  # text may follow the JSON

    note = system[_ID].decode("utf-8", "replace")
    weight = (config.get("columns") or {}).get(WEIGHT)
    if isinstance(weight, dict) and weight.get("unit", "").startswith(_NOTE):
        note = weight["unit"]
        config["columns"][WEIGHT] = "weight"
    parsed = json.loads(note[len(_NOTE):]) if note.startswith(_NOTE + "{") else {}
    return Description(system[_TYPE].decode(), config, parsed)


def rewrite(content: bytes, config: dict[str, Any], note: dict[str, Any]) -> bytes:
    """Returns the same model with another configuration and note."""
    start, system, user = _split(content)

    # A server's exports keep the configuration, but not the id. Servers refuse unknown keys in a configuration,
    # so the note is the unit of the estimator's own column of weights, where it has no effect.
    text = _NOTE + json.dumps(note)
    columns = config.get("columns") or {}
    if columns.get(WEIGHT) == "weight":
        config = dict(config, columns={**columns, WEIGHT: {"kind": "weight", "unit": text}})
    else:
        system[_ID] = text

    system[_CONFIG] = json.dumps(config, ensure_ascii=False).encode("utf-8", "surrogateescape")
    block = packb(system)
    header = _HEADER.pack(start, _checksum(start, block, user), len(block), len(user))
    return b"".join([header, block, user])


def write(path: Path, content: bytes) -> None:
    """Replaces a file atomically. Like the server's model files, it is readable only by its owner."""
    folder, name = os.path.split(os.path.realpath(path))
    descriptor, temporary = tempfile.mkstemp(prefix=name + ".", dir=folder)
    try:
        with open(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(descriptor)
        os.replace(temporary, os.path.join(folder, name))
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.remove(temporary)


def _split(content: bytes) -> tuple[bytes, list[Any], bytes]:
    """Returns the start of the header, the decoded system block and the user block."""
    if len(content) < _HEADER.size or not content.startswith(_MAGIC):
        raise ValueError("it is not a model file")

    start, checksum, system_size, user_size = _HEADER.unpack_from(content)
    middle = _HEADER.size + system_size
    system = content[_HEADER.size:middle]
    user = content[middle:middle + user_size]
    if _checksum(start, system, user) != checksum:
        raise ValueError("it is truncated or damaged")
    return start, list(unpackb(system)), user


def _checksum(start: bytes, system: bytes, user: bytes) -> int:
    lengths = struct.pack(">QQ", len(system), len(user))
    return zlib.crc32(user, zlib.crc32(start + lengths + system))
