"""A watch that resumes after the last line that it has handed out."""

from collections.abc import Generator
from contextlib import closing
from dataclasses import dataclass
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
    """A transition, or a progress mark, which has only position, at and stalled."""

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


def follow(transport: Transport, path: str, position: str | None, silence: float) -> Generator[WatchLine]:
    retries = Retries(transport)
    while True:
        request = Request(f"{path}&{urlencode({'from': position})}" if position else path, silence, marks_every=MARKS_EVERY)
        node = transport.pick(request)
        try:
            with closing(read_lines(transport, node, request)) as lines:
                for line in lines:
                    position = line.position
                    retries.never_give_up()
                    if line.at:  # the mark that opens a connection does not show that it lasts
                        retries.reset_pause()
                    yield line
        except TemporaryError as failure:
            transport.leave(node, failure)
            if not retries.wait(failure):
                raise failure.error from None


def read_lines(transport: Transport, node: Node, request: Request) -> Generator[WatchLine]:
    """Yields the whole lines of one connection, and always ends with an error."""
    with transport.attempt(node, request) as response:
        if response.status != 200:
            raise refusal(request, response, read_document(response))
        while (text := response.readline()).endswith(b"\n"):
            yield parse_line(text)
        raise TemporaryError(MusterError("UNAVAILABLE", f"the watch at {node.server.url} was cut off"))


def parse_line(text: bytes) -> WatchLine:
    line = decode_object(text) or {}
    if "@error" in line:
        error = server_error(line["@error"], 200)
        raise TemporaryError(error) if error.code == "UNAVAILABLE" else error
    line = line.get("@progress", line)
    if "position" not in line:
        raise MusterError("BAD_ANSWER", f"a line is not of a watch: {text[:200]!r}", status=200)
    return WatchLine(
        transition=line.get("transition", "progress"),
        position=line["position"],
        at=datetime.fromisoformat(line["at"]) if "at" in line else None,
        segment=line.get("segment", ""),
        contact=line.get("contact"),
        initial=line.get("initial", False),
        cause=line.get("cause", ""),
        due=datetime.fromisoformat(line["due"]) if "due" in line else None,
        silent=line.get("silent", False),
        fields=line.get("fields") or {},
        stalled=line.get("stalled", []),
    )
