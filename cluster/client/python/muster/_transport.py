"""Requests, and when they may be sent again."""

import random
import ssl
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any

from ._errors import MusterError, server_error
from ._nodes import PROBE_EVERY, PROBE_WITHIN, Node, Nodes, is_silence
from ._session import Session
from ._values import decode_object
from ._waiting import PatientSocket, Waiter, doubting

FIRST_PAUSE, LONGEST_PAUSE = 0.05, 2.0  # seconds
CONNECT_SECONDS = 10  # with one address
TEMPORARY_STATUSES = (429, 502, 503, 504)
NDJSON = "application/x-ndjson"
ARROW = "application/vnd.apache.arrow.stream"
END_OF_ARROW = b"\xff\xff\xff\xff\0\0\0\0"
OUTCOME_UNKNOWN = "OUTCOME_UNKNOWN"
WHY_INCOMPLETE = "the connection broke, or the statement failed after its first rows"


@dataclass(frozen=True)
class Request:
    path: str
    silence: float  # seconds without a byte after which the connection counts as broken
    body: bytes | None = None  # None makes it a GET
    content_type: str = ""
    writes: bool = False
    repeatable: bool = True  # it may be sent again when its outcome is unknown
    key: str = ""
    copies: bool = False  # its answer is lines of progress, and then one with the result
    is_statement: bool = False  # it is not sent again if its silence passes on a healthy node
    marks_every: float = 0  # seconds between the lines of an answer without an end
    spreads: bool = False  # it is a read that takes its turn among the nodes


@dataclass
class TemporaryError(Exception):
    """An attempt has failed in a way that may pass."""

    error: MusterError
    harmless: bool = False  # it is known to have changed nothing
    retry_after: float = 0
    silent: bool = False  # its node answers nothing
    slow: bool = False  # it has timed out on a healthy node, and would do so again


@dataclass
class Transport:
    nodes: Nodes
    authorization: str = field(repr=False)
    session: Session
    prefer_first: bool
    retry_for: float
    on_retry: Callable[[MusterError], None] | None
    ever_connected: bool = False

    def call(self, request: Request) -> dict[str, Any]:
        """Returns the whole answer of a request, which it sends as often as is safe."""
        try:
            return self._call(request)
        finally:
            if request.writes:
                self.session.note_write()
            if request.copies:  # its answer has no token for its rows
                self.session.incomplete = True

    def _call(self, request: Request) -> dict[str, Any]:
        retries, may_have_written = Retries(self), False
        while True:
            node = self.pick(request)
            try:
                with self.attempt(node, request) as response:
                    answer = read_answer(request, response)
                self.nodes.use(node)
                if request.writes and "stats" in answer and "Muster-Rows" not in response.headers:
                    self.session.incomplete = True  # a long answer has its last token in a trailer, which http.client drops
                return answer
            except TemporaryError as failure:
                self.leave(node, failure)
                may_have_written |= request.writes and not failure.harmless
                if (request.repeatable or failure.harmless) and not failure.slow and retries.wait(failure):
                    continue
                error = failure.error
            except MusterError as final:
                error = final
            if may_have_written:
                error.reason, error.hint = OUTCOME_UNKNOWN, error.hint or "the write may have taken effect; look before you send it again"
            raise error

    def pick(self, request: Request) -> Node:
        return self.nodes.pick(spread=request.spreads and not self.prefer_first and not self.session.follows_write())

    def leave(self, node: Node, failure: TemporaryError) -> None:
        """Avoids a node after a failure, unless it is only slow or has asked for a slower pace."""
        if not failure.slow and failure.error.status != 429:
            self.nodes.leave(node, failure.silent)

    @contextmanager
    def attempt(self, node: Node, request: Request) -> Iterator[HTTPResponse]:
        """Sends a request once. Tells a silent node from a slow statement, if it fails because it was no longer waited for."""
        waiter = Waiter(self.nodes, node, request.silence, request.marks_every)
        try:
            with self._exchange(node, request, waiter) as response:
                yield response
        except (TemporaryError, MusterError) as failure:
            timed_out = waiter.gave_up == "timed out" and request.is_statement
            if not timed_out and waiter.gave_up != "silent":
                raise
            error = failure.error if isinstance(failure, TemporaryError) else failure
            with doubting(self.nodes, node):
                silent = not timed_out or self.nodes.is_silent(node, waiter.began)
            if not silent:
                error.message = f"the statement has timed out after {request.silence:g} s, although {node.server.url} is healthy"
                error.hint = "raise timeout, or see with EXPLAIN why it is slow"
            raise TemporaryError(error, silent=silent, slow=not silent) from failure

    @contextmanager
    def _exchange(self, node: Node, request: Request, waiter: Waiter) -> Iterator[HTTPResponse]:
        """No redirect is followed, so credentials reach only the given addresses."""
        server, connection = node.server, self._connect(node)
        headers = {
            "Authorization": self.authorization,
            "Muster-Consistency": self.session.consistency(),
            "Muster-Session": self.session.token,
            "Content-Type": request.content_type,
            "Idempotency-Key": request.key,
        }
        headers = {name: value for name, value in headers.items() if value}
        sock, reusable = connection.sock, False
        try:
            connection.sock = PatientSocket(sock, waiter, node)
            with suppress(ConnectionError, ssl.SSLEOFError):  # a server that refuses a body answers before it has read it
                connection.request("GET" if request.body is None else "POST", server.prefix + request.path, request.body, headers)
            with connection.getresponse() as response:
                waiter.answer_begins()
                self.session.join(response.headers.get("Muster-Session", ""))
                yield response
                reusable = response.isclosed() and not response.will_close
        except (OSError, HTTPException) as cause:
            raise TemporaryError(MusterError("UNAVAILABLE", f"the connection to {server.url} broke: {cause}")) from cause
        finally:
            if reusable:
                connection.sock = sock
                server.release(connection)
            else:
                connection.close()

    def _connect(self, node: Node) -> HTTPConnection:
        # A probe would hang as the connection does, so this gets the time in which the other clients find a node silent.
        within = PROBE_EVERY + PROBE_WITHIN if len(self.nodes.all) > 1 else CONNECT_SECONDS
        try:
            with doubting(self.nodes, node):
                connection = node.server.connect(within)
        except OSError as cause:
            hint = "give the text of the server's ca.crt as ca" if isinstance(cause, ssl.SSLCertVerificationError) else "is the server running there?"
            error = MusterError("UNAVAILABLE", f"cannot connect to {node.server.url}: {cause}", hint)
            raise TemporaryError(error, harmless=True, silent=is_silence(cause)) from cause
        self.ever_connected = True
        return connection


class Retries:
    """The pauses between the attempts of one request."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._deadline = 0.0  # counts from the first failure, which may come late in a long statement
        self._endless = False
        self._pause = FIRST_PAUSE
        self._failures = 0

    def never_give_up(self) -> None:
        self._endless = True

    def reset_pause(self) -> None:
        self._pause = FIRST_PAUSE

    def wait(self, failure: TemporaryError) -> bool:
        """Waits for the next attempt, or returns False if there is to be none."""
        self._failures += 1
        if self._failures == 1:
            self._deadline = time.monotonic() + self._transport.retry_for
        pause = max(failure.retry_after, self._pause * random.uniform(0.5, 1))
        wrong_addresses = not self._transport.ever_connected and self._failures >= len(self._transport.nodes.all)
        if wrong_addresses or (not self._endless and time.monotonic() + pause > self._deadline):
            return False
        if self._transport.on_retry:
            self._transport.on_retry(failure.error)
        time.sleep(pause)
        self._pause = min(2 * self._pause, LONGEST_PAUSE)
        return True


def read_document(response: HTTPResponse) -> dict[str, Any] | None:
    try:
        return decode_object(response.read())
    except (OSError, HTTPException):
        return None


def read_answer(request: Request, response: HTTPResponse) -> dict[str, Any]:
    if response.status == 200 and request.copies:
        return read_copied(response)
    if response.status == 200 and response.headers.get_content_type() == NDJSON:
        raise MusterError("INVALID", "the answer of a WATCH has no end", "call watch in place of query")
    if response.status == 200 and response.headers.get_content_type() == ARROW:
        return read_arrow(response)
    document = read_document(response)
    if document and response.status in (200, 422) and document.keys() & {"stats", "message", "rejected", "statements"}:
        return document
    if response.status not in (200, 422) or (document and "error" in document):
        raise refusal(request, response, document)
    error = MusterError("INCOMPLETE", "the answer lacks its end", "" if request.key else WHY_INCOMPLETE, response.status)
    raise TemporaryError(error) if request.key else error


def read_arrow(response: HTTPResponse) -> dict[str, Any]:
    """pyarrow would take a stream that is cut off between two batches for a whole one."""
    with suppress(OSError, HTTPException):
        stream = response.read()
        if stream.endswith(END_OF_ARROW):
            return {"arrow": stream, "warnings": response.headers.get_all("Muster-Warning", [])}
    raise MusterError("INCOMPLETE", "the answer lacks its end", WHY_INCOMPLETE, response.status)


def read_copied(response: HTTPResponse) -> dict[str, Any]:
    last = decode_object(response.read().rstrip().rpartition(b"\n")[2]) or {}
    if "error" in last:
        raise server_error(last["error"], response.status)
    if "result" not in last:
        raise TemporaryError(MusterError("INCOMPLETE", "the answer lacks its end", "", response.status))
    return dict(last["result"])


def refusal(request: Request, response: HTTPResponse, document: dict[str, Any] | None) -> MusterError | TemporaryError:
    status, problem = response.status, (document or {}).get("error")
    temporary = status in TEMPORARY_STATUSES or (status == 408 and request.key != "")
    header = response.headers.get("Retry-After", "")
    retry_after = float(header) if header.isdecimal() else 0
    if isinstance(problem, dict) and "code" in problem:
        error = server_error(problem, status)
        harmless = header != "" and error.reason != OUTCOME_UNKNOWN
    else:  # a proxy has answered, which cannot know what the server did
        hint = "redirects are not followed; give the address that it leads to" if 300 <= status < 400 else ""
        error = MusterError("UNAVAILABLE" if temporary else "BAD_ANSWER", f"the status is {status}, and the answer is not Muster's", hint, status)
        harmless = False
    return TemporaryError(error, harmless=harmless, retry_after=retry_after) if temporary else error
