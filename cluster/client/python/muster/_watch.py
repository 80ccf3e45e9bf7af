"""A watch that resumes after the last line that it has handed out."""

from collections.abc import Callable, Generator
from contextlib import closing
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal
from urllib.parse import urlencode

from ._errors import MusterError, server_error
from ._nodes import Node
from ._transport import Request, Retries, TemporaryError, Transport, read_document, refusal
from ._values import decode_object

MARKS_EVERY = 5  # seconds between the server's progress marks


@dataclass(frozen=True)
class WatchLine:
    """A transition, or a progress mark, which has only position, at, stalled and segments."""

    transition: Literal["entered", "left", "progress"]
    position: str  # where to go on after this line
    at: datetime | None  # a mark has it once the watch has caught up
    segment: str
    contact: str | None  # None if the id was erased
    initial: bool  # a member that the position "start" lists
    cause: str
    due: datetime | None
    silent: bool
    fields: dict[str, Any]
    stalled: list[str]  # the segments that cannot go on
    segment_key: str = ""  # of watch_segments: stays when the segment is renamed, and is never another segment's
    segments: dict[str, str] = field(default_factory=dict)  # in a mark of watch_segments: the names of all that are watched, by their keys


@dataclass(frozen=True)
class ChangeLine:
    """Some rows of one contact as they are now, or a progress mark, which has only position, at and expired."""

    change: Literal["stored", "updated", "deleted", "merged", "erased", "progress"]
    position: str  # where to go on after this line
    at: datetime | None  # a mark has it once the watch has caught up
    table: str
    key: str  # stands for the contact, also after an erasure
    contact: str | None  # None if the id was erased
    time: datetime | None  # the line is about the contact's events at this time; None: about all its rows in the table
    rows: list[dict[str, Any]]  # replace those that the line is about. Without any in the table contacts, the contact is gone from all tables
    initial: bool  # rows that the position "start" lists
    cause: str
    into: str | None  # of a merge: the contact that has the rows now
    into_key: str | None
    expired: dict[str, datetime]  # by table: KEEP has ended the events up to this time


def follow[Line: (WatchLine, ChangeLine)](
    transport: Transport, path: str, position: str | None, silence: float, make_line: Callable[[dict[str, Any]], Line]
) -> Generator[Line]:
    retries = Retries(transport)
    while True:
        request = Request(f"{path}&{urlencode({'from': position})}" if position else path, silence, marks_every=MARKS_EVERY)
        node = transport.pick(request)
        try:
            with closing(read_lines(transport, node, request)) as lines:
                for line in map(make_line, lines):
                    position = line.position
                    retries.never_give_up()
                    if line.at:  # the mark that opens a connection does not show that it lasts
                        retries.reset_pause()
                    yield line
        except TemporaryError as failure:
            transport.leave(node, failure)
            if not retries.wait(failure):
                raise failure.error from None


def read_lines(transport: Transport, node: Node, request: Request) -> Generator[dict[str, Any]]:
    """Yields the whole lines of one connection, and always ends with an error."""
    with transport.attempt(node, request) as response:
        if response.status != 200:
            raise refusal(request, response, read_document(response))
        while (text := response.readline()).endswith(b"\n"):
            yield parse_line(text)
        raise TemporaryError(MusterError("UNAVAILABLE", f"the watch at {node.server.url} was cut off"))


def parse_line(text: bytes) -> dict[str, Any]:
    line: dict[str, Any] = decode_object(text) or {}
    if "@error" in line:
        error = server_error(line["@error"], 200)
        raise TemporaryError(error) if error.code == "UNAVAILABLE" else error
    members: dict[str, Any] = line.get("@progress", line)
    if "position" not in members:
        raise MusterError("BAD_ANSWER", f"a line is not of a watch: {text[:200]!r}", status=200)
    return members


def instant(line: dict[str, Any], name: str) -> datetime | None:
    return datetime.fromisoformat(line[name]) if name in line else None


def watch_line(line: dict[str, Any]) -> WatchLine:
    return WatchLine(
        transition=line.get("transition", "progress"),
        position=line["position"],
        at=instant(line, "at"),
        segment=line.get("segment", ""),
        contact=line.get("contact"),
        initial=line.get("initial", False),
        cause=line.get("cause", ""),
        due=instant(line, "due"),
        silent=line.get("silent", False),
        fields=line.get("fields") or {},
        stalled=line.get("stalled", []),
        segment_key=line.get("segment_key", ""),
        segments=line.get("segments", {}),
    )


def change_line(line: dict[str, Any]) -> ChangeLine:
    return ChangeLine(
        change=line.get("change", "progress"),
        position=line["position"],
        at=instant(line, "at"),
        table=line.get("table", ""),
        key=line.get("key", ""),
        contact=line.get("contact"),
        time=instant(line, "time"),
        rows=line.get("rows", []),
        initial=line.get("initial", False),
        cause=line.get("cause", ""),
        into=line.get("into"),
        into_key=line.get("into_key"),
        expired={table: datetime.fromisoformat(time) for table, time in line.get("expired", {}).items()},
    )
