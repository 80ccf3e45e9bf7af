"""The client and its calls."""

import re
from collections.abc import Callable, Generator, Mapping, Sequence
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, urlencode

from ._errors import MusterError, Rejection
from ._nodes import Nodes
from ._query import Params, only_reads, run_statement, statement_request
from ._report import Note
from ._result import Result, result_of
from ._script import run_script
from ._servers import Server, authorization
from ._session import Session
from ._transport import Request, Transport
from ._watch import ChangeLine, WatchLine, change_line, follow, watch_line
from ._writer import Writer, log

if TYPE_CHECKING:
    import pyarrow

TABLE = re.compile(r"contacts|(events|objects|lookups)/(.+)")


class Client:
    """Talks to a server or to the nodes of a cluster. It connects with its first request; threads may share it.

    urls: one address, or several, over which reads are spread.
    prefer_first: sends reads to the first address that works, as writes are.
    token, or user and password: the login. It goes to another machine only over TLS, unless insecure is set.
    ca: the text of ca.crt, which is trusted in place of the system's authorities.
    consistency: how fresh reads must be, such as "session".
    timeout: the seconds that a statement may be silent. silence: the same for a watch or a batch.
    retry_for: the seconds for which a request is sent again after its first failure. on_retry: is told of each failure that is tried again.
    """

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        base: str = "",
        prefer_first: bool = False,
        token: str = "",
        user: str = "",
        password: str = "",
        ca: str = "",
        insecure: bool = False,
        consistency: str = "",
        timeout: float = 300,
        silence: float = 30,
        retry_for: float = 60,
        on_retry: Callable[[MusterError], None] | None = None,
    ) -> None:
        servers = [Server(url, ca) for url in listed(urls)]
        if not servers:
            raise ValueError("there is no address; give one like http://127.0.0.1:7070")
        login = authorization(token, user, password)
        for server in servers:
            if login and server.exposed and not insecure:
                raise ValueError(f"the login would go to {server.url} without TLS; write https://, or set insecure")
        self._transport = Transport(Nodes(servers), login, Session(consistency), prefer_first, retry_for, on_retry)
        self._base, self._timeout, self._silence = base, timeout, silence

    def query(self, statement: str, params: Params | None = None) -> Result:
        """Runs one statement, with a list of values for $1, $2 or a dict for $name. Returns its whole answer, or raises a MusterError."""
        return result_of(run_statement(self._transport, statement_request(self._base, statement, params, self._timeout)))

    def query_arrow(self, statement: str, params: Params | None = None) -> pyarrow.Table:
        """Runs a statement that only reads, and returns its rows for pandas, Polars or DuckDB. It needs pyarrow.

        Warnings go to the logger muster.
        """
        import pyarrow.ipc

        if not only_reads(statement):
            raise ValueError("query_arrow takes a statement that only reads, such as SELECT; call query for the others")
        answer = self._transport.call(statement_request(self._base, statement, params, self._timeout, "arrow"))
        if "arrow" not in answer:
            raise MusterError("BAD_ANSWER", "the answer has no rows", "call query in place of query_arrow", 200)
        for warning in answer["warnings"]:
            log.warning("%s", warning)
        return pyarrow.ipc.open_stream(answer["arrow"]).read_all()

    def script(self, script: str, params: Mapping[str, object] | None = None) -> list[Result]:
        """Runs statements that semicolons separate, up to the first that fails, and returns the result of each.

        Nothing is run if one does not parse or lacks a value. USE holds to the end of the script.
        A MusterError has its position in the script, and the results of the statements before.
        """
        return run_script(self._transport, self._base, script, params or {}, self._timeout)

    def copy(self, statement: str, file: bytes) -> dict[str, Any]:
        """Runs COPY … FROM with the bytes of the file that it names. Returns what it did, such as stored, rejected and notes."""
        path = f"{self._base_path()}/copy?{urlencode({'statement': statement})}"
        request = Request(path, self._timeout, file, "application/octet-stream", writes=True, repeatable=False, copies=True, is_statement=True)
        return self._transport.call(request)

    def writer(
        self,
        table: str,
        *,
        batch_rows: int = 1000,
        linger: float = 1,
        on_rejected: Callable[[Rejection], None] | None = None,
        on_note: Callable[[Note], None] | None = None,
        params: Mapping[str, str] | None = None,
    ) -> Writer:
        """Returns a writer for "contacts", "events/TYPE", "objects/TYPE" or "lookups/NAME", which must be closed.

        linger: the seconds that a row waits for its batch to fill.
        on_rejected: takes each rejected row in place of a WriteError. It runs on the writer's thread, and must not call the writer.
        on_note: takes each note about columns once, in place of the logger muster. It runs as on_rejected does.
        params: those of the batch's URL, such as {"by": "email"}. Rows follow merges and erasures, unless reuse_ids is "true".
        """
        if not (parts := TABLE.fullmatch(table)):
            raise ValueError(f"{table!r} is no table; write contacts, events/TYPE, objects/TYPE or lookups/NAME")
        path = f"{parts[1]}/{quote(parts[2], safe='')}" if parts[1] else table
        query = {"reject_undeclared": "true" if on_rejected else "false", **(params or {})}
        path = f"{self._base_path()}/{path}?{urlencode(query)}"
        return Writer(self._transport, path, self._silence, batch_rows, linger, on_rejected, on_note)

    def watch(self, segments: str | Sequence[str], position: str | None = None, *, fields: Sequence[str] = ()) -> Generator[WatchLine]:
        """Yields who enters and leaves live segments, and progress marks. It connects when the first line is asked for.

        position: that of the last line that was handled, "start" for the members first, or None for what happens from then on.
        After its first line it resumes for as long as it takes. It raises what does not pass, such as POSITION_EXPIRED.
        """
        query = urlencode({"segment": listed(segments), "field": listed(fields)}, doseq=True)
        return follow(self._transport, f"{self._base_path()}/watch?{query}", position, self._silence, watch_line)

    def watch_segments(self, position: str | None = None, *, fields: Sequence[str] = ()) -> Generator[WatchLine]:
        """Is watch for all live segments. One that is created later joins with its members."""
        query = urlencode({"segments": "all", "field": listed(fields)}, doseq=True)
        return follow(self._transport, f"{self._base_path()}/watch?{query}", position, self._silence, watch_line)

    def watch_changes(self, tables: str | Sequence[str], position: str | None = None) -> Generator[ChangeLine]:
        """Yields the changes of contacts and of types of events and objects, and progress marks. It connects and resumes as watch does.

        position: that of the last line that was handled, "start" for all rows first, or None for what happens from then on.
        """
        query = urlencode({"changes": listed(tables)}, doseq=True)
        return follow(self._transport, f"{self._base_path()}/watch?{query}", position, self._silence, change_line)

    def close(self) -> None:
        """Closes idle connections. It closes no writer and no watch."""
        for node in self._transport.nodes.all:
            node.server.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _base_path(self) -> str:
        if not self._base:
            raise ValueError("the client has no base; name one when you make it")
        return "/v1/bases/" + quote(self._base, safe="")


def listed(texts: str | Sequence[str]) -> list[str]:
    return [texts] if isinstance(texts, str) else list(texts)
