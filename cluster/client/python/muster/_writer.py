"""The writer: rows into batches, and one batch at a time to the server."""

import logging
import secrets
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ._errors import MusterError, Rejection, WriteError
from ._fork import reset_after_fork
from ._report import Note, Totals, notes_of
from ._transport import NDJSON, Request, Transport
from ._values import encode_object

BATCH_BYTES = 4 << 20
MAX_ROW_BYTES = 16 << 20  # the server's limit
MAX_HELD_REJECTIONS = 10_000
MAX_REMEMBERED_NOTES = 10_000
STATUSES_OF_BAD_ROWS = (400, 413, 422)

log = logging.getLogger("muster")


@dataclass
class Batch:
    key: str = ""  # drawn with the first row, so that no two processes inherit the same
    rows: list[str] = field(default_factory=list)
    size: int = 0  # bytes
    is_full: bool = False
    due: float = 0  # when it leaves even if it is not full, on the monotonic clock


class Writer:
    """Stores rows in their order, each once. Client.writer makes one; threads may share it.

    It holds two batches: one that fills, and one under way, which keeps its rows and its key until the server has answered it.
    If that one fails, sending stops, and the next call raises a WriteError. The call after that sends the batch again.

    In a forked process it starts empty. The rows from before the fork are the parent's to send.
    """

    def __init__(
        self,
        transport: Transport,
        path: str,
        silence: float,
        batch_rows: int,
        linger: float,
        on_rejected: Callable[[Rejection], None] | None,
        on_note: Callable[[Note], None] | None = None,
    ) -> None:
        if batch_rows < 1:
            raise ValueError(f"batch_rows is {batch_rows}; it must be at least 1")
        self._transport, self._path, self._silence = transport, path, silence
        self._batch_rows, self._linger, self._on_rejected = batch_rows, linger, on_rejected
        self._on_note = on_note or log_note
        self._closed = False  # guarded by _changed
        self._start_empty()
        reset_after_fork(self)

    def _start_empty(self) -> None:
        self._noted: set[Note] = set()  # of the thread that sends
        self._lock = threading.RLock()  # guards all below
        self._changed = threading.Condition(self._lock)
        self._totals = Totals()
        self._filling = Batch()
        self._under_way: Batch | None = None
        self._added = self._answered = 0  # rows
        self._sending = False
        self._failure: Exception | None = None  # that no call has raised yet
        self._rejected: list[Rejection] = []  # likewise

    def _after_fork(self) -> None:
        self._start_empty()

    def add(self, row: Mapping[str, object]) -> None:
        """Takes a row, and blocks while both batches are full. If it raises, it has not taken the row."""
        if not isinstance(row, (dict, Mapping)):  # the test for a dict is much faster
            raise TypeError(f"a row is a dict of columns, not a {type(row).__name__}")
        line = encode_object(row)
        if len(line) >= MAX_ROW_BYTES:
            raise ValueError(f"the row has {len(line)} bytes, and the server takes 16 MiB")
        with self._lock:  # much faster than entering the condition
            if self._closed or self._failure or self._rejected or self._filling.is_full:
                self._await_room()
            batch = self._filling
            if not batch.rows:
                batch.key = secrets.token_hex(16)
                batch.due = time.monotonic() + self._linger
            batch.rows.append(line)
            batch.size += len(line) + 1
            self._added += 1
            if len(batch.rows) >= self._batch_rows or batch.size >= BATCH_BYTES:
                batch.is_full = True
                self._changed.notify_all()
            if not self._sending:
                self._start_sending()

    @property
    def totals(self) -> Totals:
        """The totals so far, for a caller whose flush has raised, or whose with block has ended."""
        with self._changed:
            return self._totals

    def flush(self) -> Totals:
        """Returns the totals when all rows that were added are durable. Raises a WriteError if some were rejected or are unconfirmed."""
        with self._changed:
            goal, self._filling.due = self._added, 0
            self._changed.notify_all()
            while self._answered < goal and not self._failure:
                self._start_sending()
                self._changed.wait()
            if self._failure or self._rejected:
                raise self._take_error()
            return self._totals

    def close(self) -> Totals:
        """Takes no more rows, and flushes. If it raises, it may be called again."""
        with self._changed:
            self._closed, self._failure = True, None  # a failure from before gets another try
            return self.flush()

    def __enter__(self) -> Writer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _await_room(self) -> None:
        while True:
            if self._closed:
                raise ValueError("the writer is closed")
            if self._failure or len(self._rejected) >= MAX_HELD_REJECTIONS:
                raise self._take_error()
            if not self._filling.is_full:
                return
            self._start_sending()
            self._changed.wait()

    def _take_error(self) -> WriteError:
        failure, rejected = self._failure, self._rejected
        self._failure, self._rejected = None, []
        if failure is None:
            error = WriteError("REJECTED", summary_of(rejected), "the error lists them")
        elif isinstance(failure, MusterError):
            error = WriteError(failure.code, failure.message, failure.hint, failure.status)
            error.reason = failure.reason
        else:
            error = WriteError("INTERNAL", repr(failure))
            error.__cause__ = failure
        error.rejected = rejected
        error.unconfirmed = (self._under_way.rows if self._under_way else []) + self._filling.rows
        return error

    def _start_sending(self) -> None:
        if not self._sending:
            threading.Thread(target=self._send_all, name="muster-writer", daemon=False).start()  # a program ends only after its rows have left
            self._sending = True

    def _send_all(self) -> None:
        while batch := self._next_batch():
            try:
                answer, rejected = self._send(batch)
                totals = self._totals.plus(answer)  # only this thread changes them
                self._report_notes(answer)
                unreported = self._report(rejected)
            except Exception as failure:  # whatever it is, those who wait must hear of it
                log.warning("a batch of %d rows is not confirmed: %s", len(batch.rows), failure)
                with self._changed:
                    self._failure, self._sending = failure, False
                    self._changed.notify_all()
                return
            if unreported:  # a program may never call flush
                log.warning("%s", summary_of(unreported))
            with self._changed:
                self._under_way = None
                self._answered += len(batch.rows)
                self._totals = totals
                self._rejected += unreported
                self._changed.notify_all()

    def _next_batch(self) -> Batch | None:
        with self._changed:
            if not self._under_way and self._filling.rows:
                while not self._filling.is_full and (left := self._filling.due - time.monotonic()) > 0:
                    self._changed.wait(min(left, threading.TIMEOUT_MAX))
                self._under_way, self._filling = self._filling, Batch()
                self._changed.notify_all()
            self._sending = self._under_way is not None
            return self._under_way

    def _send(self, batch: Batch) -> tuple[Mapping[str, Any], list[Rejection]]:
        body = ("\n".join(batch.rows) + "\n").encode()
        try:
            answer = self._transport.call(Request(self._path, self._silence, body, NDJSON, writes=True, key=batch.key))
            return answer, rejections_of(answer, batch.rows)
        except MusterError as error:
            if error.status not in STATUSES_OF_BAD_ROWS or error.code in ("BAD_ANSWER", "INCOMPLETE"):
                raise
            rejected = [Rejection(row, "", error.message) for row in batch.rows]  # sent again, they would hold up all others for ever
            return {"rows": len(rejected), "rejected": len(rejected)}, rejected

    def _report_notes(self, answer: Mapping[str, Any]) -> None:
        for note in notes_of(answer):
            if note in self._noted:
                continue
            if len(self._noted) >= MAX_REMEMBERED_NOTES:
                self._noted.clear()
            self._noted.add(note)
            try:
                self._on_note(note)
            except Exception:
                log.exception("on_note failed for: %s", note.message)

    def _report(self, rejected: list[Rejection]) -> list[Rejection]:
        """Returns the rejections that on_rejected has not taken."""
        if not self._on_rejected:
            return rejected
        for taken, rejection in enumerate(rejected):
            try:
                self._on_rejected(rejection)
            except Exception:
                log.exception("on_rejected failed")
                return rejected[taken:]
        return []


def log_note(note: Note) -> None:
    log.warning("%s", note.message)


def summary_of(rejected: list[Rejection]) -> str:
    return f"rejected rows: {len(rejected)}; the first because {rejected[0].reason}"


def rejections_of(answer: Mapping[str, Any], rows: list[str]) -> list[Rejection]:
    if "rejected" not in answer:
        raise MusterError("BAD_ANSWER", "the answer is not that of a batch", status=200)
    by_line = dict(enumerate(rows, 1)) if answer["rejected"] else {}
    named = [Rejection(by_line.get(error.get("line"), ""), error.get("column", ""), error["reason"]) for error in answer.get("errors", [])]
    unnamed: int = answer["rejected"] - len(named)
    return named + [Rejection("", "", "the server names only the first 1,000 rejected rows of a batch")] * unnamed
