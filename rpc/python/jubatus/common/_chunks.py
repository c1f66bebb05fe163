"""Sends the encoded rows of a table in several calls."""

import array
import collections
import contextlib
import copy
import itertools
import random
import re
import shutil
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, BinaryIO

from ..errors import RPCError
from ..msgpack import _array_header, _Packed

Limit = tuple[int, int]  # rows and bytes

CHUNK: Limit = 1000, 1 << 20
# An update of this size is checked before any of it is sent. A model that shuffles a call gets it as one.
_CHECKED: Limit = 1 << 16, 32 << 20
_WINDOW = 4  # queries without an answer, which a proxy spreads over its servers
_SHUFFLED = 1 << 20  # rows at a time, as on a server
_IN_MEMORY = 32 << 20  # bytes of a spool

# With this last argument, a server that refuses a row of train says how many it has learned.
COUNT = "jubatus:count"
_COUNTED = re.compile(rb' \[learned (\d+)\]("?)\Z')

# Begins a call with a list of rows, and returns the function that waits for its result. The integer is how many
# timeouts the call may take.
Begin = Callable[[_Packed, int], Callable[[], Any]]


def take(rows: Iterator[bytes], limit: Limit) -> tuple[list[bytes], bool]:
    """Returns the next rows up to a limit, and whether they have reached it."""
    most, room = limit
    taken: list[bytes] = []
    for row in itertools.islice(rows, most):
        taken.append(row)
        room -= len(row)
        if room <= 0:
            break
    return taken, room <= 0 or len(taken) == most


def packed(rows: list[bytes]) -> _Packed:
    """Returns the list with some encoded rows."""
    return _Packed([_array_header(len(rows)), *rows])


def sole_chunk(rows: Iterator[bytes]) -> tuple[list[bytes] | None, Iterator[bytes]]:
    """Returns the rows if they are one chunk, and otherwise None. The second result yields all rows."""
    first, more = take(rows, CHUNK)
    following = list(itertools.islice(rows, 1)) if more else []
    return None if following else first, itertools.chain(first, following, rows)


class Spool:
    """Encoded rows that can be read in any order. If they are many, they are in a temporary file."""

    def __init__(self) -> None:
        self._file = tempfile.SpooledTemporaryFile(_IN_MEMORY)
        self._offsets = array.array("Q", [0])

    def __enter__(self) -> Spool:
        return self

    def __exit__(self, *_: Any) -> None:
        self._file.close()

    def __len__(self) -> int:
        return len(self._offsets) - 1

    def extend(self, rows: Iterator[bytes]) -> None:
        """Appends rows. It must not be called after read."""
        more = True
        while more:
            part, more = take(rows, CHUNK)
            self._file.write(b"".join(part))
            self._offsets.extend(itertools.accumulate(map(len, part), initial=self._offsets.pop()))

    def indexes(self) -> array.array[int]:
        """Returns the indexes of all rows, for shuffling."""
        return array.array("L", range(len(self)))

    def copy_to(self, file: BinaryIO) -> None:
        """Writes all rows to a file."""
        self._file.seek(0)
        shutil.copyfileobj(self._file, file)

    def read(self, indexes: Iterable[int]) -> Iterator[bytes]:
        """Yields the rows with some indexes."""
        offsets, seek, read = self._offsets, self._file.seek, self._file.read
        for i in indexes:
            seek(offsets[i])
            yield read(offsets[i + 1] - offsets[i])


def _shuffled(rows: Iterator[bytes]) -> Iterator[bytes]:
    """Yields rows in a random order, always the same.

    If only each call were shuffled, a model would end up with the last label of a table that is sorted by labels.
    """
    order = random.Random(0)
    more = True
    while more:
        with Spool() as spool:
            spool.extend(itertools.islice(rows, _SHUFFLED))
            indexes = spool.indexes()
            order.shuffle(indexes)
            yield from spool.read(indexes)
            more = len(spool) == _SHUFFLED


def answers(begin: Begin, rows: Iterator[bytes], convert: Callable[[Any], Any]) -> list[Any]:
    """Sends the rows of a query in chunks, and returns the converted result of each."""
    results: list[Any] = []
    pending: collections.deque[Callable[[], Any]] = collections.deque()
    try:
        for chunk in split(rows):
            pending.append(begin(packed(chunk), 1))
            if len(pending) == _WINDOW:
                results.append(convert(pending.popleft()()))
        while pending:
            results.append(convert(pending.popleft()()))
    except Exception:
        for call in pending:  # a connection with an unanswered call would not be replaced after its idle timeout
            with contextlib.suppress(Exception):
                call()
        raise
    return results


def split(rows: Iterator[bytes]) -> Iterator[list[bytes]]:
    """Yields rows in chunks. No rows are one chunk."""
    chunk, more = take(rows, CHUNK)
    yield chunk
    while more:
        chunk, more = take(rows, CHUNK)
        if chunk:
            yield chunk


class Update:
    """The calls that make a model learn one table.

    The next chunk is encoded while the server learns. It is sent when that has succeeded, so a failure leaves no gap
    among the learned rows.
    """

    def __init__(self, begin: Begin, in_order: bool = True) -> None:
        self._begin = begin
        self._pending: Callable[[], Any] | None = None
        self._results: list[Any] = []
        self._learned = 0  # rows whose calls have succeeded
        self._uncertain = 0  # rows after them that may have been learned
        self._in_order = in_order  # whether the rows have the order of the caller's table
        self._noted = True  # whether the text of an error says how many rows were learned

    def send_table(self, rows: Iterator[bytes], shuffles: Callable[[], bool]) -> list[Any]:
        """Like send, for chunks that a model learns as it would learn one call with all rows.

        shuffles reports whether the model learns a call in random order.
        """
        def chunks() -> Iterator[list[bytes]]:
            self._noted = False  # the error of a single call keeps the server's text
            only, table = sole_chunk(rows)
            if only is not None:
                yield only
                return

            self._noted = True
            head, more = take(table, _CHECKED)
            table = itertools.chain(head, table)
            if not shuffles():
                yield from split(table)
            elif not more:
                yield head
            else:
                self._in_order = False
                yield from split(_shuffled(table))

        return self.send(chunks())

    def send(self, chunks: Iterable[list[bytes]]) -> list[Any]:
        """Returns the result of each chunk. One of more than the usual size has more time."""
        try:
            self._send(chunks)
        except RPCError as shared:  # all calls of a lost connection get the same error
            error = copy.copy(shared)
            self._count_refused(error)
            self._annotate(error)
            raise error from None
        except BaseException as error:
            self._annotate(error)
            raise
        return self._results

    def _send(self, chunks: Iterable[list[bytes]]) -> None:
        try:
            for chunk in chunks:
                self._finish()
                self._pending = self._begin(packed(chunk), len(chunk) // CHUNK[0])
                self._uncertain = len(chunk)
        finally:
            self._finish()

    def _finish(self) -> None:
        pending, self._pending = self._pending, None
        if pending is not None:
            self._results.append(pending())
            self._learned += self._uncertain
            self._uncertain = 0

    def _annotate(self, error: BaseException) -> None:
        """Gives an error the attributes learned and uncertain, and a text that has them."""
        vars(error).update(learned=self._learned, uncertain=self._uncertain)
        if not self._noted:
            return

        note = _note(self._learned, self._uncertain, self._in_order)
        if isinstance(error, RPCError):
            error._note = note
        elif type(error) in (TypeError, ValueError) and len(error.args) == 1:
            error.args = ("%s; %s" % (error, note),)
        else:
            error.add_note(note)

    def _count_refused(self, error: RPCError) -> None:
        """Moves the number of learned rows from a server's answer to the counts."""
        answer = error.args[0]
        counted = _COUNTED.search(answer) if isinstance(answer, bytes) else None
        if counted:
            error.args = (answer[:counted.start()] + counted.group(2),)
            self._learned += int(counted.group(1))
            self._uncertain = 0


def _note(learned: int, uncertain: int, in_order: bool) -> str:
    if in_order or not learned + uncertain:
        note = "the first %d rows were learned" % learned if learned else "0 rows were learned"
    else:
        note = "%d rows from all over the table were learned" % learned
    return note + (", and perhaps some of %d more" % uncertain if uncertain else "")


def combined(results: Sequence[Any]) -> Any:
    """Returns the result for a table, given those for its chunks: lists, counts or successes."""
    if isinstance(results[0], list):
        return list(itertools.chain.from_iterable(results))
    return all(results) if isinstance(results[0], bool) else sum(results)
